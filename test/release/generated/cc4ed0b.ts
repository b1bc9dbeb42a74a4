// What cc4ed0b exported, by make-surface.ts. It compiles only while all of it is there.

import { fits, forAll, has, type Options, type Same } from "../fits.ts";
import type * as quorate from "../../../src/index.ts";
import type * as client from "../../../src/client/transport/index.ts";
import type * as server from "../../../src/server/start-node.ts";
import type * as testing from "../../../src/testing/index.ts";
import type * as keyv from "../../../src/client/recipes/adapters/keyv.ts";
import type * as cacheManager from "../../../src/client/recipes/adapters/cache-manager.ts";
import type * as unstorage from "../../../src/client/recipes/adapters/unstorage.ts";
import type * as expressRateLimit from "../../../src/client/recipes/adapters/express-rate-limit.ts";

// quorate
has<keyof AnyStore, keyof quorate.AnyStore>();
fits<typeof AuthFailedError, typeof quorate.AuthFailedError>();
has<Options<AuthFailedError>, Options<quorate.AuthFailedError>>();
fits<AuthFailedError, quorate.AuthFailedError>();
fits<typeof AuthNotEnabledError, typeof quorate.AuthNotEnabledError>();
has<Options<AuthNotEnabledError>, Options<quorate.AuthNotEnabledError>>();
fits<AuthNotEnabledError, quorate.AuthNotEnabledError>();
fits<typeof AuthOldRevisionError, typeof quorate.AuthOldRevisionError>();
has<Options<AuthOldRevisionError>, Options<quorate.AuthOldRevisionError>>();
fits<AuthOldRevisionError, quorate.AuthOldRevisionError>();
forAll(<T>() => has<keyof Awaitable<T>, keyof quorate.Awaitable<T>>());
fits<typeof BadLeaderTransfereeError, typeof quorate.BadLeaderTransfereeError>();
has<Options<BadLeaderTransfereeError>, Options<quorate.BadLeaderTransfereeError>>();
fits<BadLeaderTransfereeError, quorate.BadLeaderTransfereeError>();
fits<quorate.Balancing, Balancing>();
fits<typeof Barrier, typeof quorate.Barrier>();
has<Options<Barrier>, Options<quorate.Barrier>>();
fits<Barrier, quorate.Barrier>();
forAll(<E>() => has<keyof Batch<E>, keyof quorate.Batch<E>>());
fits<typeof Cache, typeof quorate.Cache>();
has<Options<Cache<any>>, Options<quorate.Cache<any>>>();
forAll(<V>() => fits<Cache<V>, quorate.Cache<V>>());
forAll(<V>() => has<keyof CacheChange<V>, keyof quorate.CacheChange<V>>());
forAll(<V>() => has<keyof CacheListener<V>, keyof quorate.CacheListener<V>>());
has<keyof CacheOptions, keyof quorate.CacheOptions>();
fits<typeof CallAbortedError, typeof quorate.CallAbortedError>();
has<Options<CallAbortedError>, Options<quorate.CallAbortedError>>();
fits<CallAbortedError, quorate.CallAbortedError>();
has<keyof CallOptions, keyof quorate.CallOptions>();
has<keyof CampaignOptions, keyof quorate.CampaignOptions>();
has<keyof ChangeConfigOptions, keyof quorate.ChangeConfigOptions>();
fits<typeof ClientClosedError, typeof quorate.ClientClosedError>();
has<Options<ClientClosedError>, Options<quorate.ClientClosedError>>();
fits<ClientClosedError, quorate.ClientClosedError>();
fits<typeof ClientError, typeof quorate.ClientError>();
has<Options<ClientError>, Options<quorate.ClientError>>();
fits<ClientError, quorate.ClientError>();
has<keyof ClientErrorOptions, keyof quorate.ClientErrorOptions>();
fits<typeof ClusterIdMismatchError, typeof quorate.ClusterIdMismatchError>();
has<Options<ClusterIdMismatchError>, Options<quorate.ClusterIdMismatchError>>();
fits<ClusterIdMismatchError, quorate.ClusterIdMismatchError>();
fits<typeof ClusterUpgradingError, typeof quorate.ClusterUpgradingError>();
has<Options<ClusterUpgradingError>, Options<quorate.ClusterUpgradingError>>();
fits<ClusterUpgradingError, quorate.ClusterUpgradingError>();
fits<typeof ClusterVersionUnavailableError, typeof quorate.ClusterVersionUnavailableError>();
has<Options<ClusterVersionUnavailableError>, Options<quorate.ClusterVersionUnavailableError>>();
fits<ClusterVersionUnavailableError, quorate.ClusterVersionUnavailableError>();
forAll(<Out, In = Out>() => has<keyof Codec<Out, In>, keyof quorate.Codec<Out, In>>());
fits<typeof CompactedError, typeof quorate.CompactedError>();
has<Options<CompactedError>, Options<quorate.CompactedError>>();
fits<CompactedError, quorate.CompactedError>();
fits<quorate.Comparison, Comparison>();
has<keyof Condition, keyof quorate.Condition>();
forAll(<Out>() => has<keyof ConfigChange<Out>, keyof quorate.ConfigChange<Out>>());
fits<typeof ConfigDefinition, typeof quorate.ConfigDefinition>();
has<Options<ConfigDefinition<any>>, Options<quorate.ConfigDefinition<any>>>();
forAll(<Schema extends StandardSchema>() =>
  fits<ConfigDefinition<Schema>, quorate.ConfigDefinition<Schema>>(),
);
has<keyof ConfigIssue, keyof quorate.ConfigIssue>();
fits<typeof ConflictError, typeof quorate.ConflictError>();
has<Options<ConflictError>, Options<quorate.ConflictError>>();
fits<ConflictError, quorate.ConflictError>();
has<keyof ContendOptions, keyof quorate.ContendOptions>();
fits<typeof CorruptError, typeof quorate.CorruptError>();
has<Options<CorruptError>, Options<quorate.CorruptError>>();
fits<CorruptError, quorate.CorruptError>();
fits<typeof DeadlineExceededError, typeof quorate.DeadlineExceededError>();
has<Options<DeadlineExceededError>, Options<quorate.DeadlineExceededError>>();
fits<DeadlineExceededError, quorate.DeadlineExceededError>();
forAll(<V>() => has<keyof DeleteEvent<V>, keyof quorate.DeleteEvent<V>>());
has<keyof DeleteOptions, keyof quorate.DeleteOptions>();
forAll(<V>() => has<keyof DeleteResult<V>, keyof quorate.DeleteResult<V>>());
fits<typeof DiskSpaceLowError, typeof quorate.DiskSpaceLowError>();
has<Options<DiskSpaceLowError>, Options<quorate.DiskSpaceLowError>>();
fits<DiskSpaceLowError, quorate.DiskSpaceLowError>();
fits<typeof DiskStalledError, typeof quorate.DiskStalledError>();
has<Options<DiskStalledError>, Options<quorate.DiskStalledError>>();
fits<DiskStalledError, quorate.DiskStalledError>();
fits<typeof DowngradeInProcessError, typeof quorate.DowngradeInProcessError>();
has<Options<DowngradeInProcessError>, Options<quorate.DowngradeInProcessError>>();
fits<DowngradeInProcessError, quorate.DowngradeInProcessError>();
fits<typeof DuplicateKeyError, typeof quorate.DuplicateKeyError>();
has<Options<DuplicateKeyError>, Options<quorate.DuplicateKeyError>>();
fits<DuplicateKeyError, quorate.DuplicateKeyError>();
fits<typeof Election, typeof quorate.Election>();
has<Options<Election>, Options<quorate.Election>>();
fits<Election, quorate.Election>();
fits<typeof EmptyKeyError, typeof quorate.EmptyKeyError>();
has<Options<EmptyKeyError>, Options<quorate.EmptyKeyError>>();
fits<EmptyKeyError, quorate.EmptyKeyError>();
forAll(<V>() => has<keyof Entry<V>, keyof quorate.Entry<V>>());
fits<typeof EntryRange, typeof quorate.EntryRange>();
has<Options<EntryRange<any, any>>, Options<quorate.EntryRange<any, any>>>();
forAll(<Out, In = Out>() => fits<EntryRange<Out, In>, quorate.EntryRange<Out, In>>());
forAll(<V, Options extends WatchOptions>() =>
  has<keyof EventOf<V, Options>, keyof quorate.EventOf<V, Options>>(),
);
has<keyof FastifySessionStore, keyof quorate.FastifySessionStore>();
fits<typeof FeatureFlags, typeof quorate.FeatureFlags>();
has<Options<FeatureFlags>, Options<quorate.FeatureFlags>>();
fits<FeatureFlags, quorate.FeatureFlags>();
has<keyof FeatureFlagsOptions, keyof quorate.FeatureFlagsOptions>();
has<keyof Flag, keyof quorate.Flag>();
has<keyof FlagChange, keyof quorate.FlagChange>();
fits<quorate.FlagSource, FlagSource>();
has<keyof Freshness, keyof quorate.Freshness>();
fits<typeof FutureRevisionError, typeof quorate.FutureRevisionError>();
has<Options<FutureRevisionError>, Options<quorate.FutureRevisionError>>();
fits<FutureRevisionError, quorate.FutureRevisionError>();
has<keyof GrpcResolverOptions, keyof quorate.GrpcResolverOptions>();
fits<typeof HoldLostError, typeof quorate.HoldLostError>();
has<Options<HoldLostError>, Options<quorate.HoldLostError>>();
fits<HoldLostError, quorate.HoldLostError>();
has<keyof Instance, keyof quorate.Instance>();
forAll(<M = unknown>() => has<keyof Instance<M>, keyof quorate.Instance<M>>());
fits<typeof Instances, typeof quorate.Instances>();
has<Options<Instances<any>>, Options<quorate.Instances<any>>>();
fits<Instances, quorate.Instances>();
forAll(<M = unknown>() => fits<Instances<M>, quorate.Instances<M>>());
fits<typeof InvalidAuthManagementError, typeof quorate.InvalidAuthManagementError>();
has<Options<InvalidAuthManagementError>, Options<quorate.InvalidAuthManagementError>>();
fits<InvalidAuthManagementError, quorate.InvalidAuthManagementError>();
fits<typeof InvalidAuthTokenError, typeof quorate.InvalidAuthTokenError>();
has<Options<InvalidAuthTokenError>, Options<quorate.InvalidAuthTokenError>>();
fits<InvalidAuthTokenError, quorate.InvalidAuthTokenError>();
fits<typeof InvalidClientApiVersionError, typeof quorate.InvalidClientApiVersionError>();
has<Options<InvalidClientApiVersionError>, Options<quorate.InvalidClientApiVersionError>>();
fits<InvalidClientApiVersionError, quorate.InvalidClientApiVersionError>();
fits<typeof InvalidConfigError, typeof quorate.InvalidConfigError>();
has<Options<InvalidConfigError>, Options<quorate.InvalidConfigError>>();
fits<InvalidConfigError, quorate.InvalidConfigError>();
fits<typeof InvalidDowngradeVersionError, typeof quorate.InvalidDowngradeVersionError>();
has<Options<InvalidDowngradeVersionError>, Options<quorate.InvalidDowngradeVersionError>>();
fits<InvalidDowngradeVersionError, quorate.InvalidDowngradeVersionError>();
fits<typeof InvalidSortOptionError, typeof quorate.InvalidSortOptionError>();
has<Options<InvalidSortOptionError>, Options<quorate.InvalidSortOptionError>>();
fits<InvalidSortOptionError, quorate.InvalidSortOptionError>();
fits<typeof InvalidValueError, typeof quorate.InvalidValueError>();
has<Options<InvalidValueError>, Options<quorate.InvalidValueError>>();
fits<InvalidValueError, quorate.InvalidValueError>();
fits<typeof KeyExistsError, typeof quorate.KeyExistsError>();
has<Options<KeyExistsError<any>>, Options<quorate.KeyExistsError<any>>>();
fits<KeyExistsError, quorate.KeyExistsError>();
forAll(<V = unknown>() => fits<KeyExistsError<V>, quorate.KeyExistsError<V>>());
fits<typeof KeyNotFoundError, typeof quorate.KeyNotFoundError>();
has<Options<KeyNotFoundError>, Options<quorate.KeyNotFoundError>>();
fits<KeyNotFoundError, quorate.KeyNotFoundError>();
has<keyof KeyRange, keyof quorate.KeyRange>();
has<keyof Leader, keyof quorate.Leader>();
fits<typeof LeaderChangedError, typeof quorate.LeaderChangedError>();
has<Options<LeaderChangedError>, Options<quorate.LeaderChangedError>>();
fits<LeaderChangedError, quorate.LeaderChangedError>();
fits<typeof LeaderTransferTimeoutError, typeof quorate.LeaderTransferTimeoutError>();
has<Options<LeaderTransferTimeoutError>, Options<quorate.LeaderTransferTimeoutError>>();
fits<LeaderTransferTimeoutError, quorate.LeaderTransferTimeoutError>();
fits<typeof Leaderboard, typeof quorate.Leaderboard>();
has<Options<Leaderboard>, Options<quorate.Leaderboard>>();
fits<Leaderboard, quorate.Leaderboard>();
has<keyof LeaderboardCall, keyof quorate.LeaderboardCall>();
has<keyof LeaderboardOptions, keyof quorate.LeaderboardOptions>();
fits<typeof Leadership, typeof quorate.Leadership>();
has<Options<Leadership>, Options<quorate.Leadership>>();
fits<Leadership, quorate.Leadership>();
fits<typeof LearnerNotReadyError, typeof quorate.LearnerNotReadyError>();
has<Options<LearnerNotReadyError>, Options<quorate.LearnerNotReadyError>>();
fits<LearnerNotReadyError, quorate.LearnerNotReadyError>();
fits<typeof LearnerRpcNotSupportedError, typeof quorate.LearnerRpcNotSupportedError>();
has<Options<LearnerRpcNotSupportedError>, Options<quorate.LearnerRpcNotSupportedError>>();
fits<LearnerRpcNotSupportedError, quorate.LearnerRpcNotSupportedError>();
fits<typeof Lease, typeof quorate.Lease>();
has<Options<Lease>, Options<quorate.Lease>>();
fits<Lease, quorate.Lease>();
fits<quorate.LeaseEnd, LeaseEnd>();
fits<typeof LeaseExistsError, typeof quorate.LeaseExistsError>();
has<Options<LeaseExistsError>, Options<quorate.LeaseExistsError>>();
fits<LeaseExistsError, quorate.LeaseExistsError>();
has<keyof LeaseLike, keyof quorate.LeaseLike>();
fits<typeof LeaseLostError, typeof quorate.LeaseLostError>();
has<Options<LeaseLostError>, Options<quorate.LeaseLostError>>();
fits<LeaseLostError, quorate.LeaseLostError>();
fits<typeof LeaseNotFoundError, typeof quorate.LeaseNotFoundError>();
has<Options<LeaseNotFoundError>, Options<quorate.LeaseNotFoundError>>();
fits<LeaseNotFoundError, quorate.LeaseNotFoundError>();
has<keyof LeaseOptions, keyof quorate.LeaseOptions>();
fits<typeof LeaseProvidedError, typeof quorate.LeaseProvidedError>();
has<Options<LeaseProvidedError>, Options<quorate.LeaseProvidedError>>();
fits<LeaseProvidedError, quorate.LeaseProvidedError>();
fits<typeof LeaseTtlTooLargeError, typeof quorate.LeaseTtlTooLargeError>();
has<Options<LeaseTtlTooLargeError>, Options<quorate.LeaseTtlTooLargeError>>();
fits<LeaseTtlTooLargeError, quorate.LeaseTtlTooLargeError>();
has<keyof ListOptions, keyof quorate.ListOptions>();
forAll(<V>() => has<keyof ListResult<V>, keyof quorate.ListResult<V>>());
forAll(<V>() => has<keyof Listing<V>, keyof quorate.Listing<V>>());
fits<typeof LiveConfig, typeof quorate.LiveConfig>();
has<Options<LiveConfig<any, any>>, Options<quorate.LiveConfig<any, any>>>();
forAll(<Out, In = Out>() => fits<LiveConfig<Out, In>, quorate.LiveConfig<Out, In>>());
fits<typeof Lock, typeof quorate.Lock>();
has<Options<Lock>, Options<quorate.Lock>>();
fits<Lock, quorate.Lock>();
has<keyof LockOptions, keyof quorate.LockOptions>();
fits<typeof MemberBadUrlsError, typeof quorate.MemberBadUrlsError>();
has<Options<MemberBadUrlsError>, Options<quorate.MemberBadUrlsError>>();
fits<MemberBadUrlsError, quorate.MemberBadUrlsError>();
fits<typeof MemberExistsError, typeof quorate.MemberExistsError>();
has<Options<MemberExistsError>, Options<quorate.MemberExistsError>>();
fits<MemberExistsError, quorate.MemberExistsError>();
fits<typeof MemberNotEnoughStartedError, typeof quorate.MemberNotEnoughStartedError>();
has<Options<MemberNotEnoughStartedError>, Options<quorate.MemberNotEnoughStartedError>>();
fits<MemberNotEnoughStartedError, quorate.MemberNotEnoughStartedError>();
fits<typeof MemberNotFoundError, typeof quorate.MemberNotFoundError>();
has<Options<MemberNotFoundError>, Options<quorate.MemberNotFoundError>>();
fits<MemberNotFoundError, quorate.MemberNotFoundError>();
fits<typeof MemberNotLearnerError, typeof quorate.MemberNotLearnerError>();
has<Options<MemberNotLearnerError>, Options<quorate.MemberNotLearnerError>>();
fits<MemberNotLearnerError, quorate.MemberNotLearnerError>();
has<keyof MemoryOptions, keyof quorate.MemoryOptions>();
forAll(<Result>() => has<keyof MemoryResult<Result>, keyof quorate.MemoryResult<Result>>());
fits<typeof MemoryView, typeof quorate.MemoryView>();
has<Options<MemoryView<any, any>>, Options<quorate.MemoryView<any, any>>>();
forAll(<Out, In>() => fits<MemoryView<Out, In>, quorate.MemoryView<Out, In>>());
forAll(<V>() => has<keyof Message<V>, keyof quorate.Message<V>>());
forAll(<Request>() => has<keyof Middleware<Request>, keyof quorate.Middleware<Request>>());
fits<typeof NoInflightDowngradeError, typeof quorate.NoInflightDowngradeError>();
has<Options<NoInflightDowngradeError>, Options<quorate.NoInflightDowngradeError>>();
fits<NoInflightDowngradeError, quorate.NoInflightDowngradeError>();
fits<typeof NoLeaderError, typeof quorate.NoLeaderError>();
has<Options<NoLeaderError>, Options<quorate.NoLeaderError>>();
fits<NoLeaderError, quorate.NoLeaderError>();
fits<typeof NoPasswordUserError, typeof quorate.NoPasswordUserError>();
has<Options<NoPasswordUserError>, Options<quorate.NoPasswordUserError>>();
fits<NoPasswordUserError, quorate.NoPasswordUserError>();
fits<typeof NoSpaceError, typeof quorate.NoSpaceError>();
has<Options<NoSpaceError>, Options<quorate.NoSpaceError>>();
fits<NoSpaceError, quorate.NoSpaceError>();
fits<typeof NotCapableError, typeof quorate.NotCapableError>();
has<Options<NotCapableError>, Options<quorate.NotCapableError>>();
fits<NotCapableError, quorate.NotCapableError>();
fits<typeof NotLeaderError, typeof quorate.NotLeaderError>();
has<Options<NotLeaderError>, Options<quorate.NotLeaderError>>();
fits<NotLeaderError, quorate.NotLeaderError>();
has<keyof OpenConfigOptions, keyof quorate.OpenConfigOptions>();
forAll(<Result>() => has<keyof Operation<Result>, keyof quorate.Operation<Result>>());
fits<typeof Operations, typeof quorate.Operations>();
has<Options<Operations<any, any>>, Options<quorate.Operations<any, any>>>();
forAll(<Out, In>() => fits<Operations<Out, In>, quorate.Operations<Out, In>>());
fits<typeof PasswordTooLongError, typeof quorate.PasswordTooLongError>();
has<Options<PasswordTooLongError>, Options<quorate.PasswordTooLongError>>();
fits<PasswordTooLongError, quorate.PasswordTooLongError>();
fits<typeof PeerUrlExistsError, typeof quorate.PeerUrlExistsError>();
has<Options<PeerUrlExistsError>, Options<quorate.PeerUrlExistsError>>();
fits<PeerUrlExistsError, quorate.PeerUrlExistsError>();
fits<typeof PermissionDeniedError, typeof quorate.PermissionDeniedError>();
has<Options<PermissionDeniedError>, Options<quorate.PermissionDeniedError>>();
fits<PermissionDeniedError, quorate.PermissionDeniedError>();
fits<typeof PermissionNotGivenError, typeof quorate.PermissionNotGivenError>();
has<Options<PermissionNotGivenError>, Options<quorate.PermissionNotGivenError>>();
fits<PermissionNotGivenError, quorate.PermissionNotGivenError>();
fits<typeof PermissionNotGrantedError, typeof quorate.PermissionNotGrantedError>();
has<Options<PermissionNotGrantedError>, Options<quorate.PermissionNotGrantedError>>();
fits<PermissionNotGrantedError, quorate.PermissionNotGrantedError>();
has<keyof ProgressEvent, keyof quorate.ProgressEvent>();
has<keyof PublishOptions, keyof quorate.PublishOptions>();
has<keyof PushOptions, keyof quorate.PushOptions>();
forAll(<V>() => has<keyof PutEvent<V>, keyof quorate.PutEvent<V>>());
has<keyof PutOptions, keyof quorate.PutOptions>();
forAll(<V>() => has<keyof PutResult<V>, keyof quorate.PutResult<V>>());
fits<typeof Queue, typeof quorate.Queue>();
has<Options<Queue<any>>, Options<quorate.Queue<any>>>();
fits<Queue, quorate.Queue>();
forAll(<V = unknown>() => fits<Queue<V>, quorate.Queue<V>>());
fits<typeof QueueItem, typeof quorate.QueueItem>();
has<Options<QueueItem<any>>, Options<quorate.QueueItem<any>>>();
forAll(<V>() => fits<QueueItem<V>, quorate.QueueItem<V>>());
forAll(<V>() => has<keyof QueueOptions<V>, keyof quorate.QueueOptions<V>>());
fits<typeof Quorate, typeof quorate.Quorate>();
has<Options<Quorate<any, any>>, Options<quorate.Quorate<any, any>>>();
fits<Quorate, quorate.Quorate>();
forAll(<Out = string, In = Out>() => fits<Quorate<Out, In>, quorate.Quorate<Out, In>>());
has<keyof QuorateOptions, keyof quorate.QuorateOptions>();
forAll(<Out = string, In = Out>() =>
  has<keyof QuorateOptions<Out, In>, keyof quorate.QuorateOptions<Out, In>>(),
);
has<keyof RangeOptions, keyof quorate.RangeOptions>();
has<keyof RankedScore, keyof quorate.RankedScore>();
has<keyof RateLimitAnswer, keyof quorate.RateLimitAnswer>();
forAll(<Request>() =>
  has<keyof RateLimitOptions<Request>, keyof quorate.RateLimitOptions<Request>>(),
);
fits<typeof RateLimiter, typeof quorate.RateLimiter>();
has<Options<RateLimiter>, Options<quorate.RateLimiter>>();
fits<RateLimiter, quorate.RateLimiter>();
has<keyof RateLimiterOptions, keyof quorate.RateLimiterOptions>();
has<keyof ReadOptions, keyof quorate.ReadOptions>();
has<keyof RegisterOptions, keyof quorate.RegisterOptions>();
forAll(<M = unknown>() => has<keyof RegisterOptions<M>, keyof quorate.RegisterOptions<M>>());
fits<typeof Registration, typeof quorate.Registration>();
has<Options<Registration<any>>, Options<quorate.Registration<any>>>();
fits<Registration, quorate.Registration>();
forAll(<M = unknown>() => fits<Registration<M>, quorate.Registration<M>>());
fits<typeof RequestCanceledError, typeof quorate.RequestCanceledError>();
has<Options<RequestCanceledError>, Options<quorate.RequestCanceledError>>();
fits<RequestCanceledError, quorate.RequestCanceledError>();
fits<typeof RequestTooLargeError, typeof quorate.RequestTooLargeError>();
has<Options<RequestTooLargeError>, Options<quorate.RequestTooLargeError>>();
fits<RequestTooLargeError, quorate.RequestTooLargeError>();
forAll(<Operations extends readonly AnyOperation[]>() =>
  has<keyof ResultsOf<Operations>, keyof quorate.ResultsOf<Operations>>(),
);
forAll(<V>() => has<keyof ResyncEvent<V>, keyof quorate.ResyncEvent<V>>());
fits<typeof RevisionMismatchError, typeof quorate.RevisionMismatchError>();
has<Options<RevisionMismatchError<any>>, Options<quorate.RevisionMismatchError<any>>>();
fits<RevisionMismatchError, quorate.RevisionMismatchError>();
forAll(<V = unknown>() => fits<RevisionMismatchError<V>, quorate.RevisionMismatchError<V>>());
fits<typeof RoleAlreadyExistsError, typeof quorate.RoleAlreadyExistsError>();
has<Options<RoleAlreadyExistsError>, Options<quorate.RoleAlreadyExistsError>>();
fits<RoleAlreadyExistsError, quorate.RoleAlreadyExistsError>();
fits<typeof RoleEmptyError, typeof quorate.RoleEmptyError>();
has<Options<RoleEmptyError>, Options<quorate.RoleEmptyError>>();
fits<RoleEmptyError, quorate.RoleEmptyError>();
fits<typeof RoleNotFoundError, typeof quorate.RoleNotFoundError>();
has<Options<RoleNotFoundError>, Options<quorate.RoleNotFoundError>>();
fits<RoleNotFoundError, quorate.RoleNotFoundError>();
fits<typeof RoleNotGrantedError, typeof quorate.RoleNotGrantedError>();
has<Options<RoleNotGrantedError>, Options<quorate.RoleNotGrantedError>>();
fits<RoleNotGrantedError, quorate.RoleNotGrantedError>();
fits<typeof RootRoleNotExistError, typeof quorate.RootRoleNotExistError>();
has<Options<RootRoleNotExistError>, Options<quorate.RootRoleNotExistError>>();
fits<RootRoleNotExistError, quorate.RootRoleNotExistError>();
fits<typeof RootUserNotExistError, typeof quorate.RootUserNotExistError>();
has<Options<RootUserNotExistError>, Options<quorate.RootUserNotExistError>>();
fits<RootUserNotExistError, quorate.RootUserNotExistError>();
forAll(<Schema extends StandardSchema>() =>
  has<keyof SchemaInput<Schema>, keyof quorate.SchemaInput<Schema>>(),
);
forAll(<Schema extends StandardSchema>() =>
  has<keyof SchemaOutput<Schema>, keyof quorate.SchemaOutput<Schema>>(),
);
has<keyof Score, keyof quorate.Score>();
fits<typeof Sessions, typeof quorate.Sessions>();
has<Options<Sessions<any>>, Options<quorate.Sessions<any>>>();
fits<Sessions, quorate.Sessions>();
forAll(<D = Record<string, unknown>>() => fits<Sessions<D>, quorate.Sessions<D>>());
forAll(<D>() => has<keyof SessionsOptions<D>, keyof quorate.SessionsOptions<D>>());
has<keyof SetOptions, keyof quorate.SetOptions>();
fits<typeof SharedCache, typeof quorate.SharedCache>();
has<Options<SharedCache<any>>, Options<quorate.SharedCache<any>>>();
fits<SharedCache, quorate.SharedCache>();
forAll(<V = unknown>() => fits<SharedCache<V>, quorate.SharedCache<V>>());
has<keyof SharedCacheOptions, keyof quorate.SharedCacheOptions>();
forAll(<V = unknown>() => has<keyof SharedCacheOptions<V>, keyof quorate.SharedCacheOptions<V>>());
has<keyof StandardIssue, keyof quorate.StandardIssue>();
forAll(<Output>() => has<keyof StandardResult<Output>, keyof quorate.StandardResult<Output>>());
has<keyof StandardSchema, keyof quorate.StandardSchema>();
forAll(<Input = unknown, Output = Input>() =>
  has<keyof StandardSchema<Input, Output>, keyof quorate.StandardSchema<Input, Output>>(),
);
fits<typeof StoppedError, typeof quorate.StoppedError>();
has<Options<StoppedError>, Options<quorate.StoppedError>>();
fits<StoppedError, quorate.StoppedError>();
has<keyof SubscribeOptions, keyof quorate.SubscribeOptions>();
has<keyof TakeOptions, keyof quorate.TakeOptions>();
has<keyof TakeUnitsOptions, keyof quorate.TakeUnitsOptions>();
fits<typeof TimeoutAppliedIndexError, typeof quorate.TimeoutAppliedIndexError>();
has<Options<TimeoutAppliedIndexError>, Options<quorate.TimeoutAppliedIndexError>>();
fits<TimeoutAppliedIndexError, quorate.TimeoutAppliedIndexError>();
fits<typeof TimeoutConnectionLostError, typeof quorate.TimeoutConnectionLostError>();
has<Options<TimeoutConnectionLostError>, Options<quorate.TimeoutConnectionLostError>>();
fits<TimeoutConnectionLostError, quorate.TimeoutConnectionLostError>();
fits<typeof TimeoutError, typeof quorate.TimeoutError>();
has<Options<TimeoutError>, Options<quorate.TimeoutError>>();
fits<TimeoutError, quorate.TimeoutError>();
fits<typeof TimeoutLeaderFailureError, typeof quorate.TimeoutLeaderFailureError>();
has<Options<TimeoutLeaderFailureError>, Options<quorate.TimeoutLeaderFailureError>>();
fits<TimeoutLeaderFailureError, quorate.TimeoutLeaderFailureError>();
has<keyof TlsOptions, keyof quorate.TlsOptions>();
fits<typeof Together, typeof quorate.Together>();
has<Options<Together>, Options<quorate.Together>>();
fits<Together, quorate.Together>();
fits<typeof TooManyLearnersError, typeof quorate.TooManyLearnersError>();
has<Options<TooManyLearnersError>, Options<quorate.TooManyLearnersError>>();
fits<TooManyLearnersError, quorate.TooManyLearnersError>();
fits<typeof TooManyOpsError, typeof quorate.TooManyOpsError>();
has<Options<TooManyOpsError>, Options<quorate.TooManyOpsError>>();
fits<TooManyOpsError, quorate.TooManyOpsError>();
fits<typeof TooManyRequestsError, typeof quorate.TooManyRequestsError>();
has<Options<TooManyRequestsError>, Options<quorate.TooManyRequestsError>>();
fits<TooManyRequestsError, quorate.TooManyRequestsError>();
fits<typeof Topic, typeof quorate.Topic>();
has<Options<Topic<any>>, Options<quorate.Topic<any>>>();
fits<Topic, quorate.Topic>();
forAll(<V = unknown>() => fits<Topic<V>, quorate.Topic<V>>());
forAll(<V>() => has<keyof TopicOptions<V>, keyof quorate.TopicOptions<V>>());
fits<typeof Transaction, typeof quorate.Transaction>();
has<Options<Transaction<any, any>>, Options<quorate.Transaction<any, any>>>();
fits<Transaction, quorate.Transaction>();
forAll(
  <Done extends readonly AnyOperation[] = [], Otherwise extends readonly AnyOperation[] = []>() =>
    fits<Transaction<Done, Otherwise>, quorate.Transaction<Done, Otherwise>>(),
);
forAll(<Done extends readonly AnyOperation[], Otherwise extends readonly AnyOperation[]>() =>
  has<keyof TransactionResult<Done, Otherwise>, keyof quorate.TransactionResult<Done, Otherwise>>(),
);
fits<typeof UnavailableError, typeof quorate.UnavailableError>();
has<Options<UnavailableError>, Options<quorate.UnavailableError>>();
fits<UnavailableError, quorate.UnavailableError>();
fits<typeof UnhealthyError, typeof quorate.UnhealthyError>();
has<Options<UnhealthyError>, Options<quorate.UnhealthyError>>();
fits<UnhealthyError, quorate.UnhealthyError>();
has<keyof UpdateOptions, keyof quorate.UpdateOptions>();
fits<typeof UserAlreadyExistsError, typeof quorate.UserAlreadyExistsError>();
has<Options<UserAlreadyExistsError>, Options<quorate.UserAlreadyExistsError>>();
fits<UserAlreadyExistsError, quorate.UserAlreadyExistsError>();
fits<typeof UserEmptyError, typeof quorate.UserEmptyError>();
has<Options<UserEmptyError>, Options<quorate.UserEmptyError>>();
fits<UserEmptyError, quorate.UserEmptyError>();
fits<typeof UserNotFoundError, typeof quorate.UserNotFoundError>();
has<Options<UserNotFoundError>, Options<quorate.UserNotFoundError>>();
fits<UserNotFoundError, quorate.UserNotFoundError>();
has<keyof UserOptions, keyof quorate.UserOptions>();
fits<typeof ValueProvidedError, typeof quorate.ValueProvidedError>();
has<Options<ValueProvidedError>, Options<quorate.ValueProvidedError>>();
fits<ValueProvidedError, quorate.ValueProvidedError>();
fits<typeof VerifyOnlyError, typeof quorate.VerifyOnlyError>();
has<Options<VerifyOnlyError>, Options<quorate.VerifyOnlyError>>();
fits<VerifyOnlyError, quorate.VerifyOnlyError>();
fits<typeof Watch, typeof quorate.Watch>();
has<Options<Watch<any, any>>, Options<quorate.Watch<any, any>>>();
forAll(<V, E = PutEvent<V> | DeleteEvent<V>>() => fits<Watch<V, E>, quorate.Watch<V, E>>());
fits<typeof WatchCanceledError, typeof quorate.WatchCanceledError>();
has<Options<WatchCanceledError>, Options<quorate.WatchCanceledError>>();
fits<WatchCanceledError, quorate.WatchCanceledError>();
fits<typeof WatchEndedError, typeof quorate.WatchEndedError>();
has<Options<WatchEndedError>, Options<quorate.WatchEndedError>>();
fits<WatchEndedError, quorate.WatchEndedError>();
has<keyof WatchOptions, keyof quorate.WatchOptions>();
fits<typeof When, typeof quorate.When>();
has<Options<When<any, any>>, Options<quorate.When<any, any>>>();
forAll(<Out, In>() => fits<When<Out, In>, quorate.When<Out, In>>());
fits<typeof WrongDowngradeVersionFormatError, typeof quorate.WrongDowngradeVersionFormatError>();
has<Options<WrongDowngradeVersionFormatError>, Options<quorate.WrongDowngradeVersionFormatError>>();
fits<WrongDowngradeVersionFormatError, quorate.WrongDowngradeVersionFormatError>();
fits<typeof acquireLock, typeof quorate.acquireLock>();
has<Options<{ it: typeof acquireLock }>, Options<{ it: typeof quorate.acquireLock }>>();
fits<typeof bytes, typeof quorate.bytes>();
fits<typeof codecOf, typeof quorate.codecOf>();
has<Options<{ it: typeof codecOf }>, Options<{ it: typeof quorate.codecOf }>>();
fits<typeof defineConfig, typeof quorate.defineConfig>();
has<Options<{ it: typeof defineConfig }>, Options<{ it: typeof quorate.defineConfig }>>();
fits<typeof enterTogether, typeof quorate.enterTogether>();
has<Options<{ it: typeof enterTogether }>, Options<{ it: typeof quorate.enterTogether }>>();
fits<typeof errorClasses, typeof quorate.errorClasses>();
fits<typeof expressSessionStore, typeof quorate.expressSessionStore>();
has<
  Options<{ it: typeof expressSessionStore }>,
  Options<{ it: typeof quorate.expressSessionStore }>
>();
fits<typeof fastifySessionStore, typeof quorate.fastifySessionStore>();
has<
  Options<{ it: typeof fastifySessionStore }>,
  Options<{ it: typeof quorate.fastifySessionStore }>
>();
fits<typeof follow, typeof quorate.follow>();
has<Options<{ it: typeof follow }>, Options<{ it: typeof quorate.follow }>>();
fits<typeof json, typeof quorate.json>();
has<Options<{ it: typeof json }>, Options<{ it: typeof quorate.json }>>();
fits<typeof pathText, typeof quorate.pathText>();
has<Options<{ it: typeof pathText }>, Options<{ it: typeof quorate.pathText }>>();
fits<typeof rateLimit, typeof quorate.rateLimit>();
has<Options<{ it: typeof rateLimit }>, Options<{ it: typeof quorate.rateLimit }>>();
fits<typeof register, typeof quorate.register>();
has<Options<{ it: typeof register }>, Options<{ it: typeof quorate.register }>>();
fits<typeof registerGrpcResolver, typeof quorate.registerGrpcResolver>();
has<
  Options<{ it: typeof registerGrpcResolver }>,
  Options<{ it: typeof quorate.registerGrpcResolver }>
>();
fits<typeof rolloutShare, typeof quorate.rolloutShare>();
has<Options<{ it: typeof rolloutShare }>, Options<{ it: typeof quorate.rolloutShare }>>();
fits<typeof schema, typeof quorate.schema>();
has<Options<{ it: typeof schema }>, Options<{ it: typeof quorate.schema }>>();
fits<typeof text, typeof quorate.text>();
fits<typeof tryLock, typeof quorate.tryLock>();
has<Options<{ it: typeof tryLock }>, Options<{ it: typeof quorate.tryLock }>>();
fits<typeof withLock, typeof quorate.withLock>();
has<Options<{ it: typeof withLock }>, Options<{ it: typeof quorate.withLock }>>();

// client
fits<typeof AuthFailedError, typeof client.AuthFailedError>();
has<Options<AuthFailedError>, Options<client.AuthFailedError>>();
fits<AuthFailedError, client.AuthFailedError>();
fits<typeof AuthNotEnabledError, typeof client.AuthNotEnabledError>();
has<Options<AuthNotEnabledError>, Options<client.AuthNotEnabledError>>();
fits<AuthNotEnabledError, client.AuthNotEnabledError>();
fits<typeof AuthOldRevisionError, typeof client.AuthOldRevisionError>();
has<Options<AuthOldRevisionError>, Options<client.AuthOldRevisionError>>();
fits<AuthOldRevisionError, client.AuthOldRevisionError>();
fits<typeof BadLeaderTransfereeError, typeof client.BadLeaderTransfereeError>();
has<Options<BadLeaderTransfereeError>, Options<client.BadLeaderTransfereeError>>();
fits<BadLeaderTransfereeError, client.BadLeaderTransfereeError>();
fits<client.Balancing, Balancing>();
fits<typeof CallAbortedError, typeof client.CallAbortedError>();
has<Options<CallAbortedError>, Options<client.CallAbortedError>>();
fits<CallAbortedError, client.CallAbortedError>();
has<keyof CallOptions, keyof client.CallOptions>();
fits<typeof Client, typeof client.Client>();
has<Options<Client>, Options<client.Client>>();
fits<Client, client.Client>();
fits<typeof ClientClosedError, typeof client.ClientClosedError>();
has<Options<ClientClosedError>, Options<client.ClientClosedError>>();
fits<ClientClosedError, client.ClientClosedError>();
fits<typeof ClientError, typeof client.ClientError>();
has<Options<ClientError>, Options<client.ClientError>>();
fits<ClientError, client.ClientError>();
has<keyof ClientErrorOptions, keyof client.ClientErrorOptions>();
has<keyof ClientOptions, keyof client.ClientOptions>();
fits<typeof ClusterIdMismatchError, typeof client.ClusterIdMismatchError>();
has<Options<ClusterIdMismatchError>, Options<client.ClusterIdMismatchError>>();
fits<ClusterIdMismatchError, client.ClusterIdMismatchError>();
fits<typeof ClusterUpgradingError, typeof client.ClusterUpgradingError>();
has<Options<ClusterUpgradingError>, Options<client.ClusterUpgradingError>>();
fits<ClusterUpgradingError, client.ClusterUpgradingError>();
fits<typeof ClusterVersionUnavailableError, typeof client.ClusterVersionUnavailableError>();
has<Options<ClusterVersionUnavailableError>, Options<client.ClusterVersionUnavailableError>>();
fits<ClusterVersionUnavailableError, client.ClusterVersionUnavailableError>();
fits<typeof CompactedError, typeof client.CompactedError>();
has<Options<CompactedError>, Options<client.CompactedError>>();
fits<CompactedError, client.CompactedError>();
fits<typeof CorruptError, typeof client.CorruptError>();
has<Options<CorruptError>, Options<client.CorruptError>>();
fits<CorruptError, client.CorruptError>();
fits<typeof DeadlineExceededError, typeof client.DeadlineExceededError>();
has<Options<DeadlineExceededError>, Options<client.DeadlineExceededError>>();
fits<DeadlineExceededError, client.DeadlineExceededError>();
fits<typeof DiskSpaceLowError, typeof client.DiskSpaceLowError>();
has<Options<DiskSpaceLowError>, Options<client.DiskSpaceLowError>>();
fits<DiskSpaceLowError, client.DiskSpaceLowError>();
fits<typeof DiskStalledError, typeof client.DiskStalledError>();
has<Options<DiskStalledError>, Options<client.DiskStalledError>>();
fits<DiskStalledError, client.DiskStalledError>();
fits<typeof DowngradeInProcessError, typeof client.DowngradeInProcessError>();
has<Options<DowngradeInProcessError>, Options<client.DowngradeInProcessError>>();
fits<DowngradeInProcessError, client.DowngradeInProcessError>();
fits<typeof DuplicateKeyError, typeof client.DuplicateKeyError>();
has<Options<DuplicateKeyError>, Options<client.DuplicateKeyError>>();
fits<DuplicateKeyError, client.DuplicateKeyError>();
fits<typeof EmptyKeyError, typeof client.EmptyKeyError>();
has<Options<EmptyKeyError>, Options<client.EmptyKeyError>>();
fits<EmptyKeyError, client.EmptyKeyError>();
fits<typeof FutureRevisionError, typeof client.FutureRevisionError>();
has<Options<FutureRevisionError>, Options<client.FutureRevisionError>>();
fits<FutureRevisionError, client.FutureRevisionError>();
fits<typeof InvalidAuthManagementError, typeof client.InvalidAuthManagementError>();
has<Options<InvalidAuthManagementError>, Options<client.InvalidAuthManagementError>>();
fits<InvalidAuthManagementError, client.InvalidAuthManagementError>();
fits<typeof InvalidAuthTokenError, typeof client.InvalidAuthTokenError>();
has<Options<InvalidAuthTokenError>, Options<client.InvalidAuthTokenError>>();
fits<InvalidAuthTokenError, client.InvalidAuthTokenError>();
fits<typeof InvalidClientApiVersionError, typeof client.InvalidClientApiVersionError>();
has<Options<InvalidClientApiVersionError>, Options<client.InvalidClientApiVersionError>>();
fits<InvalidClientApiVersionError, client.InvalidClientApiVersionError>();
fits<typeof InvalidDowngradeVersionError, typeof client.InvalidDowngradeVersionError>();
has<Options<InvalidDowngradeVersionError>, Options<client.InvalidDowngradeVersionError>>();
fits<InvalidDowngradeVersionError, client.InvalidDowngradeVersionError>();
fits<typeof InvalidSortOptionError, typeof client.InvalidSortOptionError>();
has<Options<InvalidSortOptionError>, Options<client.InvalidSortOptionError>>();
fits<InvalidSortOptionError, client.InvalidSortOptionError>();
fits<typeof KeyNotFoundError, typeof client.KeyNotFoundError>();
has<Options<KeyNotFoundError>, Options<client.KeyNotFoundError>>();
fits<KeyNotFoundError, client.KeyNotFoundError>();
fits<typeof LeaderChangedError, typeof client.LeaderChangedError>();
has<Options<LeaderChangedError>, Options<client.LeaderChangedError>>();
fits<LeaderChangedError, client.LeaderChangedError>();
fits<typeof LeaderTransferTimeoutError, typeof client.LeaderTransferTimeoutError>();
has<Options<LeaderTransferTimeoutError>, Options<client.LeaderTransferTimeoutError>>();
fits<LeaderTransferTimeoutError, client.LeaderTransferTimeoutError>();
fits<typeof LearnerNotReadyError, typeof client.LearnerNotReadyError>();
has<Options<LearnerNotReadyError>, Options<client.LearnerNotReadyError>>();
fits<LearnerNotReadyError, client.LearnerNotReadyError>();
fits<typeof LearnerRpcNotSupportedError, typeof client.LearnerRpcNotSupportedError>();
has<Options<LearnerRpcNotSupportedError>, Options<client.LearnerRpcNotSupportedError>>();
fits<LearnerRpcNotSupportedError, client.LearnerRpcNotSupportedError>();
fits<typeof LeaseExistsError, typeof client.LeaseExistsError>();
has<Options<LeaseExistsError>, Options<client.LeaseExistsError>>();
fits<LeaseExistsError, client.LeaseExistsError>();
fits<typeof LeaseNotFoundError, typeof client.LeaseNotFoundError>();
has<Options<LeaseNotFoundError>, Options<client.LeaseNotFoundError>>();
fits<LeaseNotFoundError, client.LeaseNotFoundError>();
fits<typeof LeaseProvidedError, typeof client.LeaseProvidedError>();
has<Options<LeaseProvidedError>, Options<client.LeaseProvidedError>>();
fits<LeaseProvidedError, client.LeaseProvidedError>();
fits<typeof LeaseTtlTooLargeError, typeof client.LeaseTtlTooLargeError>();
has<Options<LeaseTtlTooLargeError>, Options<client.LeaseTtlTooLargeError>>();
fits<LeaseTtlTooLargeError, client.LeaseTtlTooLargeError>();
fits<typeof MemberBadUrlsError, typeof client.MemberBadUrlsError>();
has<Options<MemberBadUrlsError>, Options<client.MemberBadUrlsError>>();
fits<MemberBadUrlsError, client.MemberBadUrlsError>();
fits<typeof MemberExistsError, typeof client.MemberExistsError>();
has<Options<MemberExistsError>, Options<client.MemberExistsError>>();
fits<MemberExistsError, client.MemberExistsError>();
fits<typeof MemberNotEnoughStartedError, typeof client.MemberNotEnoughStartedError>();
has<Options<MemberNotEnoughStartedError>, Options<client.MemberNotEnoughStartedError>>();
fits<MemberNotEnoughStartedError, client.MemberNotEnoughStartedError>();
fits<typeof MemberNotFoundError, typeof client.MemberNotFoundError>();
has<Options<MemberNotFoundError>, Options<client.MemberNotFoundError>>();
fits<MemberNotFoundError, client.MemberNotFoundError>();
fits<typeof MemberNotLearnerError, typeof client.MemberNotLearnerError>();
has<Options<MemberNotLearnerError>, Options<client.MemberNotLearnerError>>();
fits<MemberNotLearnerError, client.MemberNotLearnerError>();
has<keyof Moment, keyof client.Moment>();
fits<typeof NoInflightDowngradeError, typeof client.NoInflightDowngradeError>();
has<Options<NoInflightDowngradeError>, Options<client.NoInflightDowngradeError>>();
fits<NoInflightDowngradeError, client.NoInflightDowngradeError>();
fits<typeof NoLeaderError, typeof client.NoLeaderError>();
has<Options<NoLeaderError>, Options<client.NoLeaderError>>();
fits<NoLeaderError, client.NoLeaderError>();
fits<typeof NoPasswordUserError, typeof client.NoPasswordUserError>();
has<Options<NoPasswordUserError>, Options<client.NoPasswordUserError>>();
fits<NoPasswordUserError, client.NoPasswordUserError>();
fits<typeof NoSpaceError, typeof client.NoSpaceError>();
has<Options<NoSpaceError>, Options<client.NoSpaceError>>();
fits<NoSpaceError, client.NoSpaceError>();
fits<typeof NotCapableError, typeof client.NotCapableError>();
has<Options<NotCapableError>, Options<client.NotCapableError>>();
fits<NotCapableError, client.NotCapableError>();
fits<typeof NotLeaderError, typeof client.NotLeaderError>();
has<Options<NotLeaderError>, Options<client.NotLeaderError>>();
fits<NotLeaderError, client.NotLeaderError>();
fits<typeof PasswordTooLongError, typeof client.PasswordTooLongError>();
has<Options<PasswordTooLongError>, Options<client.PasswordTooLongError>>();
fits<PasswordTooLongError, client.PasswordTooLongError>();
fits<typeof PeerUrlExistsError, typeof client.PeerUrlExistsError>();
has<Options<PeerUrlExistsError>, Options<client.PeerUrlExistsError>>();
fits<PeerUrlExistsError, client.PeerUrlExistsError>();
fits<typeof PermissionDeniedError, typeof client.PermissionDeniedError>();
has<Options<PermissionDeniedError>, Options<client.PermissionDeniedError>>();
fits<PermissionDeniedError, client.PermissionDeniedError>();
fits<typeof PermissionNotGivenError, typeof client.PermissionNotGivenError>();
has<Options<PermissionNotGivenError>, Options<client.PermissionNotGivenError>>();
fits<PermissionNotGivenError, client.PermissionNotGivenError>();
fits<typeof PermissionNotGrantedError, typeof client.PermissionNotGrantedError>();
has<Options<PermissionNotGrantedError>, Options<client.PermissionNotGrantedError>>();
fits<PermissionNotGrantedError, client.PermissionNotGrantedError>();
has<keyof RangeCallOptions, keyof client.RangeCallOptions>();
fits<typeof RequestCanceledError, typeof client.RequestCanceledError>();
has<Options<RequestCanceledError>, Options<client.RequestCanceledError>>();
fits<RequestCanceledError, client.RequestCanceledError>();
fits<typeof RequestTooLargeError, typeof client.RequestTooLargeError>();
has<Options<RequestTooLargeError>, Options<client.RequestTooLargeError>>();
fits<RequestTooLargeError, client.RequestTooLargeError>();
fits<typeof RoleAlreadyExistsError, typeof client.RoleAlreadyExistsError>();
has<Options<RoleAlreadyExistsError>, Options<client.RoleAlreadyExistsError>>();
fits<RoleAlreadyExistsError, client.RoleAlreadyExistsError>();
fits<typeof RoleEmptyError, typeof client.RoleEmptyError>();
has<Options<RoleEmptyError>, Options<client.RoleEmptyError>>();
fits<RoleEmptyError, client.RoleEmptyError>();
fits<typeof RoleNotFoundError, typeof client.RoleNotFoundError>();
has<Options<RoleNotFoundError>, Options<client.RoleNotFoundError>>();
fits<RoleNotFoundError, client.RoleNotFoundError>();
fits<typeof RoleNotGrantedError, typeof client.RoleNotGrantedError>();
has<Options<RoleNotGrantedError>, Options<client.RoleNotGrantedError>>();
fits<RoleNotGrantedError, client.RoleNotGrantedError>();
fits<typeof RootRoleNotExistError, typeof client.RootRoleNotExistError>();
has<Options<RootRoleNotExistError>, Options<client.RootRoleNotExistError>>();
fits<RootRoleNotExistError, client.RootRoleNotExistError>();
fits<typeof RootUserNotExistError, typeof client.RootUserNotExistError>();
has<Options<RootUserNotExistError>, Options<client.RootUserNotExistError>>();
fits<RootUserNotExistError, client.RootUserNotExistError>();
fits<typeof StoppedError, typeof client.StoppedError>();
has<Options<StoppedError>, Options<client.StoppedError>>();
fits<StoppedError, client.StoppedError>();
fits<typeof TimeoutAppliedIndexError, typeof client.TimeoutAppliedIndexError>();
has<Options<TimeoutAppliedIndexError>, Options<client.TimeoutAppliedIndexError>>();
fits<TimeoutAppliedIndexError, client.TimeoutAppliedIndexError>();
fits<typeof TimeoutConnectionLostError, typeof client.TimeoutConnectionLostError>();
has<Options<TimeoutConnectionLostError>, Options<client.TimeoutConnectionLostError>>();
fits<TimeoutConnectionLostError, client.TimeoutConnectionLostError>();
fits<typeof TimeoutError, typeof client.TimeoutError>();
has<Options<TimeoutError>, Options<client.TimeoutError>>();
fits<TimeoutError, client.TimeoutError>();
fits<typeof TimeoutLeaderFailureError, typeof client.TimeoutLeaderFailureError>();
has<Options<TimeoutLeaderFailureError>, Options<client.TimeoutLeaderFailureError>>();
fits<TimeoutLeaderFailureError, client.TimeoutLeaderFailureError>();
has<keyof TlsOptions, keyof client.TlsOptions>();
fits<typeof TooManyLearnersError, typeof client.TooManyLearnersError>();
has<Options<TooManyLearnersError>, Options<client.TooManyLearnersError>>();
fits<TooManyLearnersError, client.TooManyLearnersError>();
fits<typeof TooManyOpsError, typeof client.TooManyOpsError>();
has<Options<TooManyOpsError>, Options<client.TooManyOpsError>>();
fits<TooManyOpsError, client.TooManyOpsError>();
fits<typeof TooManyRequestsError, typeof client.TooManyRequestsError>();
has<Options<TooManyRequestsError>, Options<client.TooManyRequestsError>>();
fits<TooManyRequestsError, client.TooManyRequestsError>();
fits<typeof UnavailableError, typeof client.UnavailableError>();
has<Options<UnavailableError>, Options<client.UnavailableError>>();
fits<UnavailableError, client.UnavailableError>();
fits<typeof UnhealthyError, typeof client.UnhealthyError>();
has<Options<UnhealthyError>, Options<client.UnhealthyError>>();
fits<UnhealthyError, client.UnhealthyError>();
fits<typeof UserAlreadyExistsError, typeof client.UserAlreadyExistsError>();
has<Options<UserAlreadyExistsError>, Options<client.UserAlreadyExistsError>>();
fits<UserAlreadyExistsError, client.UserAlreadyExistsError>();
fits<typeof UserEmptyError, typeof client.UserEmptyError>();
has<Options<UserEmptyError>, Options<client.UserEmptyError>>();
fits<UserEmptyError, client.UserEmptyError>();
fits<typeof UserNotFoundError, typeof client.UserNotFoundError>();
has<Options<UserNotFoundError>, Options<client.UserNotFoundError>>();
fits<UserNotFoundError, client.UserNotFoundError>();
has<keyof UserOptions, keyof client.UserOptions>();
fits<typeof ValueProvidedError, typeof client.ValueProvidedError>();
has<Options<ValueProvidedError>, Options<client.ValueProvidedError>>();
fits<ValueProvidedError, client.ValueProvidedError>();
fits<typeof VerifyOnlyError, typeof client.VerifyOnlyError>();
has<Options<VerifyOnlyError>, Options<client.VerifyOnlyError>>();
fits<VerifyOnlyError, client.VerifyOnlyError>();
fits<typeof WatchCanceledError, typeof client.WatchCanceledError>();
has<Options<WatchCanceledError>, Options<client.WatchCanceledError>>();
fits<WatchCanceledError, client.WatchCanceledError>();
fits<typeof WatchEndedError, typeof client.WatchEndedError>();
has<Options<WatchEndedError>, Options<client.WatchEndedError>>();
fits<WatchEndedError, client.WatchEndedError>();
has<keyof WatchOptions2, keyof client.WatchOptions>();
fits<typeof Watcher, typeof client.Watcher>();
has<Options<Watcher>, Options<client.Watcher>>();
fits<Watcher, client.Watcher>();
fits<typeof WrongDowngradeVersionFormatError, typeof client.WrongDowngradeVersionFormatError>();
has<Options<WrongDowngradeVersionFormatError>, Options<client.WrongDowngradeVersionFormatError>>();
fits<WrongDowngradeVersionFormatError, client.WrongDowngradeVersionFormatError>();
fits<typeof abortedBy, typeof client.abortedBy>();
has<Options<{ it: typeof abortedBy }>, Options<{ it: typeof client.abortedBy }>>();
fits<typeof callOptionNames, typeof client.callOptionNames>();
fits<typeof clientOptionNames, typeof client.clientOptionNames>();
fits<typeof connect, typeof client.connect>();
has<Options<{ it: typeof connect }>, Options<{ it: typeof client.connect }>>();
fits<typeof elapsedMs, typeof client.elapsedMs>();
has<Options<{ it: typeof elapsedMs }>, Options<{ it: typeof client.elapsedMs }>>();
fits<typeof errorClasses, typeof client.errorClasses>();
fits<typeof errorOf, typeof client.errorOf>();
has<Options<{ it: typeof errorOf }>, Options<{ it: typeof client.errorOf }>>();
fits<typeof keyBytes, typeof client.keyBytes>();
has<Options<{ it: typeof keyBytes }>, Options<{ it: typeof client.keyBytes }>>();
fits<typeof momentNow, typeof client.momentNow>();
has<Options<{ it: typeof momentNow }>, Options<{ it: typeof client.momentNow }>>();
fits<typeof onAbort, typeof client.onAbort>();
has<Options<{ it: typeof onAbort }>, Options<{ it: typeof client.onAbort }>>();
fits<typeof oneKey, typeof client.oneKey>();
has<Options<{ it: typeof oneKey }>, Options<{ it: typeof client.oneKey }>>();
fits<typeof openEnd, typeof client.openEnd>();
fits<typeof optionCheck, typeof client.optionCheck>();
has<Options<{ it: typeof optionCheck }>, Options<{ it: typeof client.optionCheck }>>();
fits<typeof orAborted, typeof client.orAborted>();
has<Options<{ it: typeof orAborted }>, Options<{ it: typeof client.orAborted }>>();
fits<typeof prefixEnd, typeof client.prefixEnd>();
has<Options<{ it: typeof prefixEnd }>, Options<{ it: typeof client.prefixEnd }>>();
fits<typeof prefixRange, typeof client.prefixRange>();
has<Options<{ it: typeof prefixRange }>, Options<{ it: typeof client.prefixRange }>>();
fits<typeof takeManyListeners, typeof client.takeManyListeners>();
has<Options<{ it: typeof takeManyListeners }>, Options<{ it: typeof client.takeManyListeners }>>();
fits<typeof timerMs, typeof client.timerMs>();
has<Options<{ it: typeof timerMs }>, Options<{ it: typeof client.timerMs }>>();
fits<typeof usesTls, typeof client.usesTls>();
has<Options<{ it: typeof usesTls }>, Options<{ it: typeof client.usesTls }>>();

// server
has<keyof ClusterOptions, keyof server.ClusterOptions>();
fits<typeof ConfigError, typeof server.ConfigError>();
has<Options<ConfigError>, Options<server.ConfigError>>();
fits<ConfigError, server.ConfigError>();
fits<typeof EmbeddedNode, typeof server.EmbeddedNode>();
has<Options<EmbeddedNode>, Options<server.EmbeddedNode>>();
fits<EmbeddedNode, server.EmbeddedNode>();
has<keyof Logger, keyof server.Logger>();
has<keyof NodeOptions, keyof server.NodeOptions>();
has<keyof NodeStatus, keyof server.NodeStatus>();
has<keyof TlsFiles, keyof server.TlsFiles>();
fits<typeof startNode, typeof server.startNode>();
has<Options<{ it: typeof startNode }>, Options<{ it: typeof server.startNode }>>();

// testing
fits<typeof TestCluster, typeof testing.TestCluster>();
has<Options<TestCluster>, Options<testing.TestCluster>>();
fits<TestCluster, testing.TestCluster>();
fits<typeof TestMember, typeof testing.TestMember>();
has<Options<TestMember>, Options<testing.TestMember>>();
fits<TestMember, testing.TestMember>();
has<keyof TestNodeOptions, keyof testing.TestNodeOptions>();
fits<typeof startTestCluster, typeof testing.startTestCluster>();
has<Options<{ it: typeof startTestCluster }>, Options<{ it: typeof testing.startTestCluster }>>();
fits<typeof startTestNode, typeof testing.startTestNode>();
has<Options<{ it: typeof startTestNode }>, Options<{ it: typeof testing.startTestNode }>>();

// keyv
fits<typeof KeyvQuorate, typeof keyv.KeyvQuorate>();
has<Options<KeyvQuorate>, Options<keyv.KeyvQuorate>>();
fits<KeyvQuorate, keyv.KeyvQuorate>();
has<keyof KeyvQuorateOptions, keyof keyv.KeyvQuorateOptions>();

// cacheManager
fits<typeof quorateStore, typeof cacheManager.quorateStore>();
has<Options<{ it: typeof quorateStore }>, Options<{ it: typeof cacheManager.quorateStore }>>();

// unstorage
has<keyof QuorateDriver, keyof unstorage.QuorateDriver>();
has<keyof QuorateDriverOptions, keyof unstorage.QuorateDriverOptions>();
fits<typeof defaultExport, typeof unstorage.default>();
has<Options<{ it: typeof defaultExport }>, Options<{ it: typeof unstorage.default }>>();

// expressRateLimit
has<keyof ClientHits, keyof expressRateLimit.ClientHits>();
fits<typeof RateLimitStore, typeof expressRateLimit.RateLimitStore>();
has<Options<RateLimitStore>, Options<expressRateLimit.RateLimitStore>>();
fits<RateLimitStore, expressRateLimit.RateLimitStore>();
has<keyof RateLimitStoreOptions, keyof expressRateLimit.RateLimitStoreOptions>();

export interface ClientErrorOptions extends ErrorOptions {
  readonly endpoint?: string | undefined;
  readonly unsent?: boolean | undefined;
}
export interface ClientError extends Error {
  name: string;
  readonly status: GrpcStatus;
  readonly code: any | undefined;
  readonly endpoint: string | undefined;
  readonly uncertain: boolean;
}
export declare const ClientError: abstract new (...args: never) => unknown;
export interface DeadlineExceededError extends quorate.ClientError {
  name: string;
}
export declare const DeadlineExceededError: {
  new (message: string, options?: ClientErrorOptions): quorate.DeadlineExceededError;
};
export interface UnavailableError extends quorate.ClientError {
  name: string;
}
export declare const UnavailableError: {
  new (message: string, options?: ClientErrorOptions): quorate.UnavailableError;
};
export interface CallAbortedError extends quorate.ClientError {
  name: string;
}
export declare const CallAbortedError: {
  new (message: string, options?: ClientErrorOptions): quorate.CallAbortedError;
};
export interface ClientClosedError extends quorate.ClientError {
  name: string;
}
export declare const ClientClosedError: {
  new (options?: ClientErrorOptions): quorate.ClientClosedError;
};
export interface WatchEndedError extends quorate.ClientError {
  name: string;
}
export declare const WatchEndedError: {
  new (options?: ClientErrorOptions): quorate.WatchEndedError;
};
export interface CompactedError extends quorate.ClientError {
  name: string;
  readonly compactRevision: number;
  readonly header: ResponseHeader | undefined;
}
export declare const CompactedError: abstract new (...args: never) => unknown;
export interface EmptyKeyError extends quorate.ClientError {
  name: string;
  readonly code: "emptyKey";
}
export declare const EmptyKeyError: {
  new (options?: ClientErrorOptions): quorate.EmptyKeyError;
};
export interface KeyNotFoundError extends quorate.ClientError {
  name: string;
  readonly code: "keyNotFound";
}
export declare const KeyNotFoundError: {
  new (options?: ClientErrorOptions): quorate.KeyNotFoundError;
};
export interface ValueProvidedError extends quorate.ClientError {
  name: string;
  readonly code: "valueProvided";
}
export declare const ValueProvidedError: {
  new (options?: ClientErrorOptions): quorate.ValueProvidedError;
};
export interface LeaseProvidedError extends quorate.ClientError {
  name: string;
  readonly code: "leaseProvided";
}
export declare const LeaseProvidedError: {
  new (options?: ClientErrorOptions): quorate.LeaseProvidedError;
};
export interface TooManyOpsError extends quorate.ClientError {
  name: string;
  readonly code: "tooManyOps";
}
export declare const TooManyOpsError: {
  new (options?: ClientErrorOptions): quorate.TooManyOpsError;
};
export interface DuplicateKeyError extends quorate.ClientError {
  name: string;
  readonly code: "duplicateKey";
}
export declare const DuplicateKeyError: {
  new (options?: ClientErrorOptions): quorate.DuplicateKeyError;
};
export interface InvalidClientApiVersionError extends quorate.ClientError {
  name: string;
  readonly code: "invalidClientApiVersion";
}
export declare const InvalidClientApiVersionError: {
  new (options?: ClientErrorOptions): quorate.InvalidClientApiVersionError;
};
export interface InvalidSortOptionError extends quorate.ClientError {
  name: string;
  readonly code: "invalidSortOption";
}
export declare const InvalidSortOptionError: {
  new (options?: ClientErrorOptions): quorate.InvalidSortOptionError;
};
export interface FutureRevisionError extends quorate.ClientError {
  name: string;
  readonly code: "futureRevision";
}
export declare const FutureRevisionError: {
  new (options?: ClientErrorOptions): quorate.FutureRevisionError;
};
export interface NoSpaceError extends quorate.ClientError {
  name: string;
  readonly code: "noSpace";
}
export declare const NoSpaceError: {
  new (options?: ClientErrorOptions): quorate.NoSpaceError;
};
export interface LeaseNotFoundError extends quorate.ClientError {
  name: string;
  readonly code: "leaseNotFound";
}
export declare const LeaseNotFoundError: {
  new (options?: ClientErrorOptions): quorate.LeaseNotFoundError;
};
export interface LeaseExistsError extends quorate.ClientError {
  name: string;
  readonly code: "leaseExists";
}
export declare const LeaseExistsError: {
  new (options?: ClientErrorOptions): quorate.LeaseExistsError;
};
export interface LeaseTtlTooLargeError extends quorate.ClientError {
  name: string;
  readonly code: "leaseTtlTooLarge";
}
export declare const LeaseTtlTooLargeError: {
  new (options?: ClientErrorOptions): quorate.LeaseTtlTooLargeError;
};
export interface MemberExistsError extends quorate.ClientError {
  name: string;
  readonly code: "memberExists";
}
export declare const MemberExistsError: {
  new (options?: ClientErrorOptions): quorate.MemberExistsError;
};
export interface PeerUrlExistsError extends quorate.ClientError {
  name: string;
  readonly code: "peerUrlExists";
}
export declare const PeerUrlExistsError: {
  new (options?: ClientErrorOptions): quorate.PeerUrlExistsError;
};
export interface MemberNotEnoughStartedError extends quorate.ClientError {
  name: string;
  readonly code: "memberNotEnoughStarted";
}
export declare const MemberNotEnoughStartedError: {
  new (options?: ClientErrorOptions): quorate.MemberNotEnoughStartedError;
};
export interface MemberBadUrlsError extends quorate.ClientError {
  name: string;
  readonly code: "memberBadUrls";
}
export declare const MemberBadUrlsError: {
  new (options?: ClientErrorOptions): quorate.MemberBadUrlsError;
};
export interface MemberNotFoundError extends quorate.ClientError {
  name: string;
  readonly code: "memberNotFound";
}
export declare const MemberNotFoundError: {
  new (options?: ClientErrorOptions): quorate.MemberNotFoundError;
};
export interface MemberNotLearnerError extends quorate.ClientError {
  name: string;
  readonly code: "memberNotLearner";
}
export declare const MemberNotLearnerError: {
  new (options?: ClientErrorOptions): quorate.MemberNotLearnerError;
};
export interface LearnerNotReadyError extends quorate.ClientError {
  name: string;
  readonly code: "learnerNotReady";
}
export declare const LearnerNotReadyError: {
  new (options?: ClientErrorOptions): quorate.LearnerNotReadyError;
};
export interface TooManyLearnersError extends quorate.ClientError {
  name: string;
  readonly code: "tooManyLearners";
}
export declare const TooManyLearnersError: {
  new (options?: ClientErrorOptions): quorate.TooManyLearnersError;
};
export interface ClusterIdMismatchError extends quorate.ClientError {
  name: string;
  readonly code: "clusterIdMismatch";
}
export declare const ClusterIdMismatchError: {
  new (options?: ClientErrorOptions): quorate.ClusterIdMismatchError;
};
export interface RequestTooLargeError extends quorate.ClientError {
  name: string;
  readonly code: "requestTooLarge";
}
export declare const RequestTooLargeError: {
  new (options?: ClientErrorOptions): quorate.RequestTooLargeError;
};
export interface TooManyRequestsError extends quorate.ClientError {
  name: string;
  readonly code: "tooManyRequests";
}
export declare const TooManyRequestsError: {
  new (options?: ClientErrorOptions): quorate.TooManyRequestsError;
};
export interface RootUserNotExistError extends quorate.ClientError {
  name: string;
  readonly code: "rootUserNotExist";
}
export declare const RootUserNotExistError: {
  new (options?: ClientErrorOptions): quorate.RootUserNotExistError;
};
export interface RootRoleNotExistError extends quorate.ClientError {
  name: string;
  readonly code: "rootRoleNotExist";
}
export declare const RootRoleNotExistError: {
  new (options?: ClientErrorOptions): quorate.RootRoleNotExistError;
};
export interface UserAlreadyExistsError extends quorate.ClientError {
  name: string;
  readonly code: "userAlreadyExists";
}
export declare const UserAlreadyExistsError: {
  new (options?: ClientErrorOptions): quorate.UserAlreadyExistsError;
};
export interface UserEmptyError extends quorate.ClientError {
  name: string;
  readonly code: "userEmpty";
}
export declare const UserEmptyError: {
  new (options?: ClientErrorOptions): quorate.UserEmptyError;
};
export interface UserNotFoundError extends quorate.ClientError {
  name: string;
  readonly code: "userNotFound";
}
export declare const UserNotFoundError: {
  new (options?: ClientErrorOptions): quorate.UserNotFoundError;
};
export interface RoleAlreadyExistsError extends quorate.ClientError {
  name: string;
  readonly code: "roleAlreadyExists";
}
export declare const RoleAlreadyExistsError: {
  new (options?: ClientErrorOptions): quorate.RoleAlreadyExistsError;
};
export interface RoleNotFoundError extends quorate.ClientError {
  name: string;
  readonly code: "roleNotFound";
}
export declare const RoleNotFoundError: {
  new (options?: ClientErrorOptions): quorate.RoleNotFoundError;
};
export interface RoleEmptyError extends quorate.ClientError {
  name: string;
  readonly code: "roleEmpty";
}
export declare const RoleEmptyError: {
  new (options?: ClientErrorOptions): quorate.RoleEmptyError;
};
export interface AuthFailedError extends quorate.ClientError {
  name: string;
  readonly code: "authFailed";
}
export declare const AuthFailedError: {
  new (options?: ClientErrorOptions): quorate.AuthFailedError;
};
export interface PermissionNotGivenError extends quorate.ClientError {
  name: string;
  readonly code: "permissionNotGiven";
}
export declare const PermissionNotGivenError: {
  new (options?: ClientErrorOptions): quorate.PermissionNotGivenError;
};
export interface PermissionDeniedError extends quorate.ClientError {
  name: string;
  readonly code: "permissionDenied";
}
export declare const PermissionDeniedError: {
  new (options?: ClientErrorOptions): quorate.PermissionDeniedError;
};
export interface RoleNotGrantedError extends quorate.ClientError {
  name: string;
  readonly code: "roleNotGranted";
}
export declare const RoleNotGrantedError: {
  new (options?: ClientErrorOptions): quorate.RoleNotGrantedError;
};
export interface PermissionNotGrantedError extends quorate.ClientError {
  name: string;
  readonly code: "permissionNotGranted";
}
export declare const PermissionNotGrantedError: {
  new (options?: ClientErrorOptions): quorate.PermissionNotGrantedError;
};
export interface AuthNotEnabledError extends quorate.ClientError {
  name: string;
  readonly code: "authNotEnabled";
}
export declare const AuthNotEnabledError: {
  new (options?: ClientErrorOptions): quorate.AuthNotEnabledError;
};
export interface InvalidAuthTokenError extends quorate.ClientError {
  name: string;
  readonly code: "invalidAuthToken";
}
export declare const InvalidAuthTokenError: {
  new (options?: ClientErrorOptions): quorate.InvalidAuthTokenError;
};
export interface InvalidAuthManagementError extends quorate.ClientError {
  name: string;
  readonly code: "invalidAuthManagement";
}
export declare const InvalidAuthManagementError: {
  new (options?: ClientErrorOptions): quorate.InvalidAuthManagementError;
};
export interface AuthOldRevisionError extends quorate.ClientError {
  name: string;
  readonly code: "authOldRevision";
}
export declare const AuthOldRevisionError: {
  new (options?: ClientErrorOptions): quorate.AuthOldRevisionError;
};
export interface NoPasswordUserError extends quorate.ClientError {
  name: string;
  readonly code: "noPasswordUser";
}
export declare const NoPasswordUserError: {
  new (options?: ClientErrorOptions): quorate.NoPasswordUserError;
};
export interface PasswordTooLongError extends quorate.ClientError {
  name: string;
  readonly code: "passwordTooLong";
}
export declare const PasswordTooLongError: {
  new (options?: ClientErrorOptions): quorate.PasswordTooLongError;
};
export interface VerifyOnlyError extends quorate.ClientError {
  name: string;
  readonly code: "verifyOnly";
}
export declare const VerifyOnlyError: {
  new (options?: ClientErrorOptions): quorate.VerifyOnlyError;
};
export interface NoLeaderError extends quorate.ClientError {
  name: string;
  readonly code: "noLeader";
}
export declare const NoLeaderError: {
  new (options?: ClientErrorOptions): quorate.NoLeaderError;
};
export interface NotLeaderError extends quorate.ClientError {
  name: string;
  readonly code: "notLeader";
}
export declare const NotLeaderError: {
  new (options?: ClientErrorOptions): quorate.NotLeaderError;
};
export interface LeaderChangedError extends quorate.ClientError {
  name: string;
  readonly code: "leaderChanged";
}
export declare const LeaderChangedError: {
  new (options?: ClientErrorOptions): quorate.LeaderChangedError;
};
export interface NotCapableError extends quorate.ClientError {
  name: string;
  readonly code: "notCapable";
}
export declare const NotCapableError: {
  new (options?: ClientErrorOptions): quorate.NotCapableError;
};
export interface StoppedError extends quorate.ClientError {
  name: string;
  readonly code: "stopped";
}
export declare const StoppedError: {
  new (options?: ClientErrorOptions): quorate.StoppedError;
};
export interface TimeoutError extends quorate.ClientError {
  name: string;
  readonly code: "timeout";
}
export declare const TimeoutError: {
  new (options?: ClientErrorOptions): quorate.TimeoutError;
};
export interface TimeoutLeaderFailureError extends quorate.ClientError {
  name: string;
  readonly code: "timeoutLeaderFailure";
}
export declare const TimeoutLeaderFailureError: {
  new (options?: ClientErrorOptions): quorate.TimeoutLeaderFailureError;
};
export interface TimeoutConnectionLostError extends quorate.ClientError {
  name: string;
  readonly code: "timeoutConnectionLost";
}
export declare const TimeoutConnectionLostError: {
  new (options?: ClientErrorOptions): quorate.TimeoutConnectionLostError;
};
export interface TimeoutAppliedIndexError extends quorate.ClientError {
  name: string;
  readonly code: "timeoutAppliedIndex";
}
export declare const TimeoutAppliedIndexError: {
  new (options?: ClientErrorOptions): quorate.TimeoutAppliedIndexError;
};
export interface UnhealthyError extends quorate.ClientError {
  name: string;
  readonly code: "unhealthy";
}
export declare const UnhealthyError: {
  new (options?: ClientErrorOptions): quorate.UnhealthyError;
};
export interface ClusterUpgradingError extends quorate.ClientError {
  name: string;
  readonly code: "clusterUpgrading";
}
export declare const ClusterUpgradingError: {
  new (options?: ClientErrorOptions): quorate.ClusterUpgradingError;
};
export interface DiskStalledError extends quorate.ClientError {
  name: string;
  readonly code: "diskStalled";
}
export declare const DiskStalledError: {
  new (options?: ClientErrorOptions): quorate.DiskStalledError;
};
export interface DiskSpaceLowError extends quorate.ClientError {
  name: string;
  readonly code: "diskSpaceLow";
}
export declare const DiskSpaceLowError: {
  new (options?: ClientErrorOptions): quorate.DiskSpaceLowError;
};
export interface CorruptError extends quorate.ClientError {
  name: string;
  readonly code: "corrupt";
}
export declare const CorruptError: {
  new (options?: ClientErrorOptions): quorate.CorruptError;
};
export interface LearnerRpcNotSupportedError extends quorate.ClientError {
  name: string;
  readonly code: "learnerRpcNotSupported";
}
export declare const LearnerRpcNotSupportedError: {
  new (options?: ClientErrorOptions): quorate.LearnerRpcNotSupportedError;
};
export interface BadLeaderTransfereeError extends quorate.ClientError {
  name: string;
  readonly code: "badLeaderTransferee";
}
export declare const BadLeaderTransfereeError: {
  new (options?: ClientErrorOptions): quorate.BadLeaderTransfereeError;
};
export interface LeaderTransferTimeoutError extends quorate.ClientError {
  name: string;
  readonly code: "leaderTransferTimeout";
}
export declare const LeaderTransferTimeoutError: {
  new (options?: ClientErrorOptions): quorate.LeaderTransferTimeoutError;
};
export interface WatchCanceledError extends quorate.ClientError {
  name: string;
  readonly code: "watchCanceled";
}
export declare const WatchCanceledError: {
  new (options?: ClientErrorOptions): quorate.WatchCanceledError;
};
export interface RequestCanceledError extends quorate.ClientError {
  name: string;
  readonly code: "requestCanceled";
}
export declare const RequestCanceledError: {
  new (options?: ClientErrorOptions): quorate.RequestCanceledError;
};
export interface WrongDowngradeVersionFormatError extends quorate.ClientError {
  name: string;
  readonly code: "wrongDowngradeVersionFormat";
}
export declare const WrongDowngradeVersionFormatError: {
  new (options?: ClientErrorOptions): quorate.WrongDowngradeVersionFormatError;
};
export interface InvalidDowngradeVersionError extends quorate.ClientError {
  name: string;
  readonly code: "invalidDowngradeVersion";
}
export declare const InvalidDowngradeVersionError: {
  new (options?: ClientErrorOptions): quorate.InvalidDowngradeVersionError;
};
export interface DowngradeInProcessError extends quorate.ClientError {
  name: string;
  readonly code: "downgradeInProcess";
}
export declare const DowngradeInProcessError: {
  new (options?: ClientErrorOptions): quorate.DowngradeInProcessError;
};
export interface NoInflightDowngradeError extends quorate.ClientError {
  name: string;
  readonly code: "noInflightDowngrade";
}
export declare const NoInflightDowngradeError: {
  new (options?: ClientErrorOptions): quorate.NoInflightDowngradeError;
};
export interface ClusterVersionUnavailableError extends quorate.ClientError {
  name: string;
  readonly code: "clusterVersionUnavailable";
}
export declare const ClusterVersionUnavailableError: {
  new (options?: ClientErrorOptions): quorate.ClusterVersionUnavailableError;
};
export declare const errorClasses: {
  readonly emptyKey: typeof quorate.EmptyKeyError;
  readonly keyNotFound: typeof quorate.KeyNotFoundError;
  readonly valueProvided: typeof quorate.ValueProvidedError;
  readonly leaseProvided: typeof quorate.LeaseProvidedError;
  readonly tooManyOps: typeof quorate.TooManyOpsError;
  readonly duplicateKey: typeof quorate.DuplicateKeyError;
  readonly invalidClientApiVersion: typeof quorate.InvalidClientApiVersionError;
  readonly invalidSortOption: typeof quorate.InvalidSortOptionError;
  readonly futureRevision: typeof quorate.FutureRevisionError;
  readonly noSpace: typeof quorate.NoSpaceError;
  readonly leaseNotFound: typeof quorate.LeaseNotFoundError;
  readonly leaseExists: typeof quorate.LeaseExistsError;
  readonly leaseTtlTooLarge: typeof quorate.LeaseTtlTooLargeError;
  readonly memberExists: typeof quorate.MemberExistsError;
  readonly peerUrlExists: typeof quorate.PeerUrlExistsError;
  readonly memberNotEnoughStarted: typeof quorate.MemberNotEnoughStartedError;
  readonly memberBadUrls: typeof quorate.MemberBadUrlsError;
  readonly memberNotFound: typeof quorate.MemberNotFoundError;
  readonly memberNotLearner: typeof quorate.MemberNotLearnerError;
  readonly learnerNotReady: typeof quorate.LearnerNotReadyError;
  readonly tooManyLearners: typeof quorate.TooManyLearnersError;
  readonly clusterIdMismatch: typeof quorate.ClusterIdMismatchError;
  readonly requestTooLarge: typeof quorate.RequestTooLargeError;
  readonly tooManyRequests: typeof quorate.TooManyRequestsError;
  readonly rootUserNotExist: typeof quorate.RootUserNotExistError;
  readonly rootRoleNotExist: typeof quorate.RootRoleNotExistError;
  readonly userAlreadyExists: typeof quorate.UserAlreadyExistsError;
  readonly userEmpty: typeof quorate.UserEmptyError;
  readonly userNotFound: typeof quorate.UserNotFoundError;
  readonly roleAlreadyExists: typeof quorate.RoleAlreadyExistsError;
  readonly roleNotFound: typeof quorate.RoleNotFoundError;
  readonly roleEmpty: typeof quorate.RoleEmptyError;
  readonly authFailed: typeof quorate.AuthFailedError;
  readonly permissionNotGiven: typeof quorate.PermissionNotGivenError;
  readonly permissionDenied: typeof quorate.PermissionDeniedError;
  readonly roleNotGranted: typeof quorate.RoleNotGrantedError;
  readonly permissionNotGranted: typeof quorate.PermissionNotGrantedError;
  readonly authNotEnabled: typeof quorate.AuthNotEnabledError;
  readonly invalidAuthToken: typeof quorate.InvalidAuthTokenError;
  readonly invalidAuthManagement: typeof quorate.InvalidAuthManagementError;
  readonly authOldRevision: typeof quorate.AuthOldRevisionError;
  readonly noPasswordUser: typeof quorate.NoPasswordUserError;
  readonly passwordTooLong: typeof quorate.PasswordTooLongError;
  readonly verifyOnly: typeof quorate.VerifyOnlyError;
  readonly noLeader: typeof quorate.NoLeaderError;
  readonly notLeader: typeof quorate.NotLeaderError;
  readonly leaderChanged: typeof quorate.LeaderChangedError;
  readonly notCapable: typeof quorate.NotCapableError;
  readonly stopped: typeof quorate.StoppedError;
  readonly timeout: typeof quorate.TimeoutError;
  readonly timeoutLeaderFailure: typeof quorate.TimeoutLeaderFailureError;
  readonly timeoutConnectionLost: typeof quorate.TimeoutConnectionLostError;
  readonly timeoutAppliedIndex: typeof quorate.TimeoutAppliedIndexError;
  readonly unhealthy: typeof quorate.UnhealthyError;
  readonly clusterUpgrading: typeof quorate.ClusterUpgradingError;
  readonly diskStalled: typeof quorate.DiskStalledError;
  readonly diskSpaceLow: typeof quorate.DiskSpaceLowError;
  readonly corrupt: typeof quorate.CorruptError;
  readonly learnerRpcNotSupported: typeof quorate.LearnerRpcNotSupportedError;
  readonly badLeaderTransferee: typeof quorate.BadLeaderTransfereeError;
  readonly leaderTransferTimeout: typeof quorate.LeaderTransferTimeoutError;
  readonly watchCanceled: typeof quorate.WatchCanceledError;
  readonly requestCanceled: typeof quorate.RequestCanceledError;
  readonly wrongDowngradeVersionFormat: typeof quorate.WrongDowngradeVersionFormatError;
  readonly invalidDowngradeVersion: typeof quorate.InvalidDowngradeVersionError;
  readonly downgradeInProcess: typeof quorate.DowngradeInProcessError;
  readonly noInflightDowngrade: typeof quorate.NoInflightDowngradeError;
  readonly clusterVersionUnavailable: typeof quorate.ClusterVersionUnavailableError;
  readonly compacted: typeof quorate.CompactedError;
};
export interface KeyExistsError<V = unknown> extends Error {
  name: string;
  readonly entry: Entry<V>;
}
export declare const KeyExistsError: {
  new <V = unknown>(entry: Entry<V>): quorate.KeyExistsError<V>;
};
export interface RevisionMismatchError<V = unknown> extends Error {
  name: string;
  readonly key: string;
  readonly expectedRevision: number;
  readonly current: Entry<V> | undefined;
}
export declare const RevisionMismatchError: {
  new <V = unknown>(
    key: string,
    expectedRevision: number,
    current: Entry<V> | undefined,
  ): quorate.RevisionMismatchError<V>;
};
export interface ConflictError extends Error {
  name: string;
  readonly attempts: number;
}
export declare const ConflictError: {
  new (attempts: number): quorate.ConflictError;
};
export interface InvalidValueError extends Error {
  name: string;
  readonly key: string;
  readonly direction: "read" | "write";
  readonly issues: readonly StandardIssue[];
}
export declare const InvalidValueError: {
  new (
    key: string,
    direction: "read" | "write",
    issues: readonly StandardIssue[],
    cause?: unknown,
  ): quorate.InvalidValueError;
};
export type LeaseEnd = "expired" | "gone" | "revoked" | "closed";
export interface LeaseLostError extends Error {
  name: string;
  readonly leaseId: bigint;
  readonly why: quorate.LeaseEnd;
  readonly released: boolean;
}
export declare const LeaseLostError: {
  new (leaseId: bigint, why: quorate.LeaseEnd, options?: ErrorOptions): quorate.LeaseLostError;
};
export type Awaitable<T> = T | Promise<T>;
export declare const bytes: Codec<Uint8Array>;
export interface Codec<Out, In = Out> {
  encode: { (value: In): Awaitable<Uint8Array> };
  decode: { (bytes: Uint8Array): Awaitable<Out> };
}
export declare function codecOf<Out, In>(
  codec: Codec<Out, In> | StandardSchema<In, Out>,
): Codec<Out, In>;
export declare function json<T = unknown>(): Codec<T>;
export declare function schema<Schema extends StandardSchema>(
  standard: Schema,
): Codec<SchemaOutput<Schema>, SchemaInput<Schema>>;
export declare const text: Codec<string>;
export interface Entry<V> {
  readonly key: string;
  readonly value: V;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly leaseId: bigint | undefined;
}
export type KeyRange =
  | string
  | {
      readonly prefix: string;
      readonly from?: never;
      readonly to?: never;
    }
  | {
      readonly from: string;
      readonly to?: string | undefined;
      readonly prefix?: never;
    };
export interface Lease extends AsyncDisposable {
  readonly id: bigint;
  readonly ttlSeconds: number;
  readonly lost: Promise<quorate.LeaseLostError>;
  get signal(): AbortSignal;
  onLost: { (listener: (error: quorate.LeaseLostError) => void): () => void };
  get alive(): boolean;
  get remainingMs(): number;
  throwIfLost: { (): void };
  revoke: { (options?: CallOptions): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
  abandon: { (): void };
}
export declare const Lease: abstract new (...args: never) => unknown;
export interface LeaseOptions extends CallOptions {
  readonly ttlSeconds: number;
}
export interface MemoryOptions extends CallOptions {
  readonly attemptsMax?: number | undefined;
}
export interface MemoryResult<Result> {
  readonly result: Result;
  readonly revision: number;
  readonly attempts: number;
}
export interface MemoryView<Out, In> {
  get: { (key: string): Promise<Entry<Out> | undefined> };
  list: { (range: KeyRange): Promise<Entry<Out>[]> };
  put: { (key: string, value: In, options?: Omit<PutOptions, "previous">): Promise<void> };
  delete: { (key: string): void };
}
export declare const MemoryView: abstract new (...args: never) => unknown;
export type Comparison = "=" | "!=" | ">" | "<";
export interface Condition {
  compare: { (): Awaitable<Compare> };
}
export interface DeleteOptions {
  readonly previous?: boolean | undefined;
}
export interface DeleteResult<V> {
  readonly revision: number;
  readonly deleted: number;
  readonly previous: readonly Entry<V>[];
}
export interface ListOptions {
  readonly limit?: number | undefined;
}
export interface ListResult<V> {
  readonly entries: readonly Entry<V>[];
  readonly count: number;
}
export interface Operation<Result> {
  request: { (): Awaitable<RequestOp> };
  result: { (response: ResponseOp | undefined, revision: number): Awaitable<Result> };
}
export interface Operations<Out, In> {
  get: { (key: string): Operation<Entry<Out> | undefined> };
  list: { (range: KeyRange, options?: ListOptions): Operation<ListResult<Out>> };
  keys: { (range: KeyRange, { limit }?: ListOptions): Operation<readonly string[]> };
  put: { (key: string, value: In, options?: PutOptions): Operation<PutResult<Out>> };
  delete: { (range: KeyRange, options?: DeleteOptions): Operation<DeleteResult<Out>> };
}
export declare const Operations: abstract new (...args: never) => unknown;
export interface PutOptions {
  readonly ttl?: number | undefined;
  readonly lease?: LeaseLike | undefined;
  readonly keepLease?: boolean | undefined;
  readonly previous?: boolean | undefined;
}
export interface PutResult<V> {
  readonly revision: number;
  readonly previous: Entry<V> | undefined;
}
export interface When<_Out, In> {
  exists: { (): Condition };
  absent: { (): Condition };
  version: { (comparison: quorate.Comparison, version: number): Condition };
  createRevision: { (comparison: quorate.Comparison, revision: number): Condition };
  modRevision: { (comparison: quorate.Comparison, revision: number): Condition };
  value: { (comparison: quorate.Comparison, value: In): Condition };
  lease: { (comparison: quorate.Comparison, lease: LeaseLike | undefined): Condition };
}
export declare const When: abstract new (...args: never) => unknown;
export interface Quorate<Out = string, In = Out> extends AsyncDisposable {
  readonly op: quorate.Operations<Out, In>;
  get client(): client.Client;
  namespace: { (prefix: string): quorate.Quorate<Out, In> };
  withCodec: {
    <Schema extends StandardSchema>(
      standard: Schema,
    ): quorate.Quorate<SchemaOutput<Schema>, SchemaInput<Schema>>;
    <Read, Written>(codec: Codec<Read, Written>): quorate.Quorate<Read, Written>;
  };
  cache: { <V = unknown>(options?: SharedCacheOptions<V>): quorate.SharedCache<V> };
  get: { (key: string, options?: ReadOptions): Promise<Entry<Out> | undefined> };
  put: { (key: string, value: In, options?: PutOptions & CallOptions): Promise<PutResult<Out>> };
  create: {
    (
      key: string,
      value: In,
      options?: UpdateOptions,
    ): Promise<{
      readonly revision: number;
    }>;
  };
  update: {
    (
      key: string,
      value: In,
      modRevision: number,
      options?: UpdateOptions,
    ): Promise<{
      readonly revision: number;
    }>;
  };
  delete: { (range: KeyRange, options?: DeleteOptions & CallOptions): Promise<DeleteResult<Out>> };
  deleteAt: {
    (
      key: string,
      modRevision: number,
      options?: CallOptions,
    ): Promise<{
      readonly revision: number;
    }>;
  };
  range: { (range: KeyRange, options?: RangeOptions): quorate.EntryRange<Out, In> };
  count: { (range: KeyRange, options?: ReadOptions): Promise<number> };
  when: { (range: KeyRange): quorate.When<Out, In> };
  txn: { (): quorate.Transaction };
  stm: {
    <Result>(
      work: (view: quorate.MemoryView<Out, In>) => Promise<Result> | Result,
      options?: MemoryOptions,
    ): Promise<MemoryResult<Result>>;
  };
  watch: {
    <const Options extends WatchOptions = Record<never, never>>(
      range: KeyRange,
      options?: Options,
    ): quorate.Watch<Out, EventOf<Out, Options>>;
  };
  lease: { (options: LeaseOptions): Promise<quorate.Lease> };
  close: { (): void };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Quorate: abstract new (...args: never) => unknown;
export interface QuorateOptions<Out = string, In = Out> {
  readonly endpoints: readonly string[];
  readonly tls?: TlsOptions | undefined;
  readonly auth?: UserOptions | undefined;
  readonly namespace?: string | undefined;
  readonly codec?: Codec<Out, In> | undefined;
  readonly callTimeoutMs?: number | undefined;
  readonly dialTimeoutMs?: number | undefined;
  readonly balancing?: quorate.Balancing | undefined;
  readonly pingIntervalMs?: number | undefined;
  readonly pingTimeoutMs?: number | undefined;
}
export interface UpdateOptions extends CallOptions, Omit<PutOptions, "previous"> {}
export interface EntryRange<Out, _In = Out> extends AsyncIterable<Entry<Out>> {
  [Symbol.asyncIterator]: { (): AsyncGenerator<Entry<Out>, undefined> };
  pages: { (): AsyncGenerator<Listing<Out>, undefined> };
  batches: { (): AsyncGenerator<Listing<Out>, undefined> };
  keys: { (): AsyncGenerator<string, undefined> };
  list: { (): Promise<Listing<Out>> };
  first: { (): Promise<Entry<Out> | undefined> };
}
export declare const EntryRange: abstract new (...args: never) => unknown;
export interface Listing<V> {
  readonly entries: readonly Entry<V>[];
  readonly revision: number;
}
export interface RangeOptions extends ReadOptions {
  readonly pageSize?: number | undefined;
  readonly limit?: number | undefined;
  readonly reverse?: boolean | undefined;
}
export interface ReadOptions extends CallOptions {
  readonly revision?: number | undefined;
  readonly serializable?: boolean | undefined;
}
export type LeaseLike =
  | bigint
  | {
      readonly id: bigint;
    };
export interface SetOptions extends CallOptions {
  readonly ttl?: number | undefined;
}
export interface SharedCache<V = unknown> {
  get: { (key: string, options?: ReadOptions): Promise<V | undefined> };
  getMany: { (keys: readonly string[], options?: CallOptions): Promise<(V | undefined)[]> };
  has: { (key: string, options?: ReadOptions): Promise<boolean> };
  set: { (key: string, value: V, options?: SetOptions): Promise<void> };
  setMany: {
    (entries: Iterable<readonly [key: string, value: V]>, options?: SetOptions): Promise<void>;
  };
  getOrSet: { (key: string, load: () => Promise<V> | V, options?: SetOptions): Promise<V> };
  delete: { (key: string, options?: CallOptions): Promise<boolean> };
  clear: { (options?: CallOptions): Promise<void> };
}
export declare const SharedCache: {
  new <V = unknown>(store: quorate.Quorate<V>, ttl: number | undefined): quorate.SharedCache<V>;
};
export interface SharedCacheOptions<V = unknown> {
  readonly prefix?: string | undefined;
  readonly ttl?: number | undefined;
  readonly codec?: Codec<V> | undefined;
}
export declare function pathText(path: StandardIssue["path"]): string;
export type SchemaInput<Schema extends StandardSchema> = TypesOf<Schema>["input"];
export type SchemaOutput<Schema extends StandardSchema> = TypesOf<Schema>["output"];
export interface StandardIssue {
  readonly message: string;
  readonly path?:
    | readonly (
        | PropertyKey
        | {
            readonly key: PropertyKey;
          }
      )[]
    | undefined;
}
export type StandardResult<Output> =
  | {
      readonly value: Output;
      readonly issues?: undefined;
    }
  | {
      readonly issues: readonly StandardIssue[];
    };
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => StandardResult<Output> | Promise<StandardResult<Output>>;
    readonly types?:
      | {
          readonly input: Input;
          readonly output: Output;
        }
      | undefined;
  };
}
export type ResultsOf<Operations extends readonly AnyOperation[]> = {
  -readonly [Index in keyof Operations]: Operations[Index] extends Operation<infer Result>
    ? Result
    : never;
};
export interface Transaction<
  Done extends readonly AnyOperation[] = [],
  Otherwise extends readonly AnyOperation[] = [],
> extends Operation<TransactionResult<Done, Otherwise>> {
  if: { (...conditions: readonly Condition[]): quorate.Transaction<Done, Otherwise> };
  do: {
    <const Operations extends readonly AnyOperation[]>(
      ...operations: Operations
    ): quorate.Transaction<Operations, Otherwise>;
  };
  else: {
    <const Operations extends readonly AnyOperation[]>(
      ...operations: Operations
    ): quorate.Transaction<Done, Operations>;
  };
  commit: { (options?: CallOptions): Promise<TransactionResult<Done, Otherwise>> };
  request: { (): Promise<RequestOp> };
  result: {
    (
      response: Parameters<AnyOperation["result"]>[0],
      revision: number,
    ): Promise<TransactionResult<Done, Otherwise>>;
  };
}
export declare const Transaction: abstract new (...args: never) => unknown;
export type TransactionResult<
  Done extends readonly AnyOperation[],
  Otherwise extends readonly AnyOperation[],
> =
  | {
      readonly succeeded: true;
      readonly revision: number;
      readonly results: ResultsOf<Done>;
    }
  | {
      readonly succeeded: false;
      readonly revision: number;
      readonly results: ResultsOf<Otherwise>;
    };
export interface Batch<E> {
  readonly revision: number;
  readonly events: readonly E[];
}
export interface DeleteEvent<V> {
  readonly kind: "delete";
  readonly key: string;
  readonly revision: number;
  readonly previous: Entry<V> | undefined;
}
export type EventOf<V, Options extends WatchOptions> =
  | PutEvent<V>
  | DeleteEvent<V>
  | (true extends Wants<Options, "resync"> | Wants<Options, "initial"> ? ResyncEvent<V> : never)
  | (true extends Wants<Options, "progress"> ? ProgressEvent : never);
export interface ProgressEvent {
  readonly kind: "progress";
  readonly revision: number;
}
export interface PutEvent<V> {
  readonly kind: "put";
  readonly key: string;
  readonly revision: number;
  readonly entry: Entry<V>;
  readonly previous: Entry<V> | undefined;
}
export interface ResyncEvent<V> {
  readonly kind: "resync";
  readonly revision: number;
  readonly entries: readonly Entry<V>[];
  readonly reason: "initial" | "compacted";
}
export interface Watch<V, E = PutEvent<V> | DeleteEvent<V>>
  extends AsyncIterable<E>,
    AsyncDisposable {
  get revision(): number;
  opened: { (): Promise<void> };
  requestProgress: { (): void };
  [Symbol.asyncIterator]: { (): AsyncGenerator<E, undefined> };
  batches: { (): AsyncGenerator<Batch<E>, undefined> };
  close: { (): void };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Watch: abstract new (...args: never) => unknown;
export interface WatchOptions {
  readonly fromRevision?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly previous?: boolean | undefined;
  readonly initial?: boolean | undefined;
  readonly resync?: boolean | undefined;
  readonly progress?: boolean | undefined;
}
export interface Barrier {
  readonly name: string;
  hold: { (signal?: AbortSignal): Promise<void> };
  release: { (signal?: AbortSignal): Promise<void> };
  wait: { (signal?: AbortSignal): Promise<void> };
}
export declare const Barrier: {
  new (store: AnyStore, name: string): quorate.Barrier;
};
export declare function enterTogether(
  anyStore: AnyStore,
  name: string,
  count: number,
  options?: ContendOptions,
): Promise<quorate.Together>;
export interface Together extends AsyncDisposable {
  get signal(): AbortSignal;
  onLost: { (listener: (error: quorate.LeaseLostError) => void): () => void };
  leave: { (signal?: AbortSignal): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Together: {
  new (store: quorate.Quorate, name: string, lease: quorate.Lease): quorate.Together;
};
export interface Cache<V> extends AsyncDisposable {
  get: { (key: string): Entry<V> | undefined };
  has: { (key: string): boolean };
  get size(): number;
  entries: { (): Generator<Entry<V>, undefined> };
  get revision(): number;
  get freshness(): Freshness;
  get failure(): Error | undefined;
  onChange: { (listener: CacheListener<V>): () => void };
  reached: { (revision: number, signal?: AbortSignal): Promise<void> };
  close: { (): void };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Cache: {
  open: {
    <V, In>(
      store: quorate.Quorate<V, In>,
      range: KeyRange,
      options?: CacheOptions,
    ): Promise<quorate.Cache<V>>;
  };
};
export interface CacheChange<V> {
  readonly key: string;
  readonly entry: Entry<V> | undefined;
  readonly before: Entry<V> | undefined;
}
export type CacheListener<V> = (changes: readonly CacheChange<V>[], revision: number) => void;
export interface CacheOptions {
  readonly checkIntervalMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}
export interface Freshness {
  readonly revision: number;
  readonly ageMs: number;
}
export interface ChangeConfigOptions {
  readonly signal?: AbortSignal | undefined;
}
export interface ConfigChange<Out> {
  readonly value: Out;
  readonly before: Out;
  readonly keys: readonly string[];
  readonly revision: number;
}
export interface ConfigDefinition<Schema extends StandardSchema> {
  readonly schema: Schema;
  open: {
    (
      store: AnyStore,
      prefix: string,
      options?: OpenConfigOptions,
    ): Promise<quorate.LiveConfig<SchemaOutput<Schema>, SchemaInput<Schema>>>;
  };
}
export declare const ConfigDefinition: {
  new <Schema extends StandardSchema>(schema: Schema): quorate.ConfigDefinition<Schema>;
};
export declare function defineConfig<Schema extends StandardSchema>(
  schema: Schema,
): quorate.ConfigDefinition<Schema>;
export interface LiveConfig<Out, In = Out> extends AsyncDisposable {
  readonly prefix: string;
  get value(): Out;
  get revision(): number;
  get problem(): quorate.InvalidConfigError | undefined;
  get freshness(): Freshness;
  onChange: { (listener: (change: ConfigChange<Out>) => void): () => void };
  onProblem: { (listener: (problem: quorate.InvalidConfigError) => void): () => void };
  reached: { (revision: number, signal?: AbortSignal): Promise<void> };
  update: {
    (
      change: (draft: In) => In | void,
      options?: ChangeConfigOptions,
    ): Promise<{
      readonly revision: number;
    }>;
  };
  rollback: {
    (
      revision: number,
      options?: ChangeConfigOptions,
    ): Promise<{
      readonly revision: number;
    }>;
  };
  at: { (revision: number, options?: ChangeConfigOptions): Promise<Out> };
  close: { (): void };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const LiveConfig: {
  open: {
    <Out, In>(
      schema: StandardSchema,
      anyStore: AnyStore,
      prefix: string,
      options: OpenConfigOptions,
    ): Promise<quorate.LiveConfig<Out, In>>;
  };
};
export interface OpenConfigOptions {
  readonly signal?: AbortSignal | undefined;
}
export interface ConfigIssue {
  readonly path: string;
  readonly key: string;
  readonly message: string;
}
export interface InvalidConfigError extends Error {
  name: string;
  readonly issues: readonly ConfigIssue[];
  readonly revision: number;
}
export declare const InvalidConfigError: {
  new (
    prefix: string,
    revision: number,
    issues: readonly ConfigIssue[],
  ): quorate.InvalidConfigError;
};
export type AnyStore = quorate.Quorate<unknown, never>;
export interface ContendOptions {
  readonly ttlSeconds?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}
export declare function follow<M = unknown>(
  store: AnyStore,
  service: string,
  options?: CacheOptions,
): Promise<quorate.Instances<M>>;
export interface Instance<M = unknown> {
  readonly id: string;
  readonly address: string;
  readonly metadata: M | undefined;
}
export interface Instances<M = unknown> extends AsyncDisposable {
  readonly service: string;
  get instances(): readonly Instance<M>[];
  get freshness(): Freshness;
  get failure(): Error | undefined;
  onChange: { (listener: (instances: readonly Instance<M>[]) => void): () => void };
  close: { (): void };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Instances: abstract new (...args: never) => unknown;
export declare function register<M = unknown>(
  store: AnyStore,
  service: string,
  options: RegisterOptions<M>,
): Promise<quorate.Registration<M>>;
export interface RegisterOptions<M = unknown> {
  readonly address: string;
  readonly id?: string | undefined;
  readonly metadata?: M | undefined;
  readonly ttlSeconds?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}
export interface Registration<M = unknown> extends AsyncDisposable {
  readonly service: string;
  readonly id: string;
  get listed(): boolean;
  update: { (metadata: M | undefined): Promise<void> };
  close: { (): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Registration: {
  open: {
    <M>(
      store: AnyStore,
      service: string,
      options: RegisterOptions<M>,
    ): Promise<quorate.Registration<M>>;
  };
};
export interface CampaignOptions extends ContendOptions {}
export interface Election {
  readonly name: string;
  campaign: { (value: string, options?: CampaignOptions): Promise<quorate.Leadership> };
  leader: { (signal?: AbortSignal): Promise<Leader | undefined> };
  observe: { (signal?: AbortSignal): AsyncGenerator<Leader | undefined, undefined> };
}
export declare const Election: {
  new (store: AnyStore, name: string): quorate.Election;
};
export interface Leader {
  readonly value: string;
  readonly key: string;
  readonly token: number;
  readonly modRevision: number;
}
export interface Leadership extends Holding, AsyncDisposable {
  proclaim: { (value: string, signal?: AbortSignal): Promise<void> };
  resign: { (): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Leadership: abstract new (...args: never) => unknown;
export declare function expressSessionStore<Base extends object>(
  Base: abstract new () => Base,
  sessions: quorate.Sessions<never> | quorate.Sessions,
): Base & StoreMethods;
export interface FastifySessionStore {
  get: { (id: string, callback: (error: unknown, session?: never) => void): void };
  set: { (id: string, session: object, callback: (error?: unknown) => void): void };
  compareAndSet: {
    (
      id: string,
      expectedGeneration: string,
      session: object,
      callback: (error?: unknown) => void,
    ): void;
  };
  destroy: { (id: string, callback: (error?: unknown) => void): void };
}
export declare function fastifySessionStore(sessions: quorate.Sessions): FastifySessionStore;
export interface FeatureFlags extends AsyncDisposable {
  isOn: { (name: string, subject?: string, otherwise?: boolean): boolean };
  get: { (name: string): Flag | undefined };
  names: { (): string[] };
  get source(): quorate.FlagSource;
  get freshness(): Freshness | undefined;
  get problems(): ReadonlyMap<string, string>;
  get failure(): Error | undefined;
  onChange: { (listener: (change: FlagChange) => void): () => void };
  set: {
    (
      name: string,
      flag: Flag,
      call?: CallOptions,
    ): Promise<{
      readonly revision: number;
    }>;
  };
  remove: { (name: string, call?: CallOptions): Promise<void> };
  close: { (): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const FeatureFlags: {
  open: { (store: AnyStore, options?: FeatureFlagsOptions): Promise<quorate.FeatureFlags> };
};
export interface FeatureFlagsOptions {
  readonly prefix?: string | undefined;
  readonly defaults?: Readonly<Record<string, Flag>> | undefined;
  readonly lastKnownFile?: string | undefined;
  readonly waitMs?: number | undefined;
}
export interface Flag {
  readonly enabled: boolean;
  readonly percent?: number | undefined;
  readonly include?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
}
export interface FlagChange {
  readonly name: string;
  readonly flag: Flag | undefined;
  readonly before: Flag | undefined;
}
export type FlagSource = "store" | "file" | "defaults";
export declare function rolloutShare(name: string, subject: string): number;
export interface HoldLostError extends Error {
  name: string;
  readonly why: "lease" | "deleted" | "released";
  readonly released: boolean;
}
export declare const HoldLostError: {
  new (
    key: string,
    why: quorate.HoldLostError["why"],
    options?: ErrorOptions,
  ): quorate.HoldLostError;
};
export interface GrpcResolverOptions {
  readonly scheme?: string | undefined;
  readonly authority?: string | undefined;
}
export declare function registerGrpcResolver(store: AnyStore, options?: GrpcResolverOptions): void;
export interface Leaderboard extends AsyncDisposable {
  add: { (member: string, amount: number, call?: LeaderboardCall): Promise<Score> };
  set: { (member: string, score: number, call?: LeaderboardCall): Promise<Score> };
  remove: { (member: string, call?: LeaderboardCall): Promise<boolean> };
  top: {
    (
      count: number,
      {
        from,
        signal,
      }?: LeaderboardCall & {
        readonly from?: number | undefined;
      },
    ): Promise<RankedScore[]>;
  };
  score: { (member: string, { signal }?: LeaderboardCall): Promise<number | undefined> };
  rank: { (member: string, { signal }?: LeaderboardCall): Promise<number | undefined> };
  of: { (member: string, { signal }?: LeaderboardCall): Promise<RankedScore | undefined> };
  size: { ({ signal }?: LeaderboardCall): Promise<number> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Leaderboard: {
  new (store: AnyStore, name: string, options?: LeaderboardOptions): quorate.Leaderboard;
};
export interface LeaderboardCall {
  readonly signal?: AbortSignal | undefined;
}
export interface LeaderboardOptions {
  readonly order?: "ascending" | "descending" | undefined;
}
export interface RankedScore extends Score {
  readonly rank: number;
}
export interface Score {
  readonly member: string;
  readonly score: number;
}
export declare function acquireLock(
  store: AnyStore,
  name: string,
  options?: LockOptions,
): Promise<quorate.Lock>;
export interface Lock extends Holding, AsyncDisposable {
  readonly name: string;
  release: { (): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Lock: abstract new (...args: never) => unknown;
export interface LockOptions extends ContendOptions {}
export declare function tryLock(
  store: AnyStore,
  name: string,
  options?: LockOptions,
): Promise<quorate.Lock | undefined>;
export declare function withLock<T>(
  store: AnyStore,
  name: string,
  work: (lock: quorate.Lock) => Promise<T>,
  options?: LockOptions,
): Promise<T>;
export interface PushOptions {
  readonly priority?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}
export interface Queue<V = unknown> extends AsyncDisposable {
  push: { (value: V, options?: PushOptions): Promise<string> };
  take: { (options?: TakeOptions): Promise<quorate.QueueItem<V>> };
  tryTake: { (options?: TakeOptions): Promise<quorate.QueueItem<V> | undefined> };
  size: { (options?: TakeOptions): Promise<number> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Queue: {
  new <V = unknown>(store: AnyStore, name: string, options?: QueueOptions<V>): quorate.Queue<V>;
};
export interface QueueItem<V> extends AsyncDisposable {
  readonly value: V;
  readonly id: string;
  readonly token: number;
  get held(): boolean;
  get signal(): AbortSignal;
  onLost: { (listener: (error: quorate.HoldLostError) => void): () => void };
  condition: { (): Condition };
  done: { (signal?: AbortSignal): Promise<void> };
  release: { (): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const QueueItem: {
  new <V>(
    store: quorate.Quorate,
    id: string,
    value: V,
    token: number,
    lease: quorate.Lease,
  ): quorate.QueueItem<V>;
};
export interface QueueOptions<V> {
  readonly codec?: Codec<V> | undefined;
  readonly ttlSeconds?: number | undefined;
}
export interface TakeOptions {
  readonly signal?: AbortSignal | undefined;
}
export type Middleware<Request> = (
  request: Request,
  response: import("node:http").ServerResponse,
  next: (error?: unknown) => void,
) => void;
export declare function rateLimit<Request extends import("node:http").IncomingMessage>(
  limiter: quorate.RateLimiter,
  options: RateLimitOptions<Request>,
): Middleware<Request>;
export interface RateLimitOptions<Request> {
  readonly key: (request: Request) => string | undefined;
  readonly units?: ((request: Request) => number) | undefined;
  readonly policy?: string | undefined;
  readonly patienceMs?: number | undefined;
}
export interface RateLimitAnswer {
  readonly allowed: boolean;
  readonly remaining: number;
  readonly resetSeconds: number;
}
export interface RateLimiter extends AsyncDisposable {
  readonly limit: number;
  readonly windowSeconds: number;
  take: { (key: string, options?: TakeUnitsOptions): Promise<RateLimitAnswer> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const RateLimiter: {
  new (store: AnyStore, name: string, options: RateLimiterOptions): quorate.RateLimiter;
};
export interface RateLimiterOptions {
  readonly limit: number;
  readonly windowSeconds: number;
}
export interface TakeUnitsOptions {
  readonly units?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}
export interface Sessions<D = Record<string, unknown>> {
  get: { (id: string): Promise<D | undefined> };
  set: { (id: string, data: D, ttlSeconds?: number): Promise<void> };
  setAndExtend: { (id: string, data: D, ttlSeconds: number | undefined): Promise<void> };
  replace: { (id: string, data: D, isExpected: (stored: D) => boolean): Promise<boolean> };
  touch: { (id: string): Promise<boolean> };
  extend: { (id: string, ttlSeconds: number | undefined): Promise<boolean> };
  destroy: { (id: string): Promise<boolean> };
  count: { (): Promise<number> };
}
export declare const Sessions: {
  new <D = Record<string, unknown>>(
    store: AnyStore,
    options?: SessionsOptions<D>,
  ): quorate.Sessions<D>;
};
export interface SessionsOptions<D> {
  readonly prefix?: string | undefined;
  readonly ttlSeconds?: number | undefined;
  readonly codec?: Codec<D> | undefined;
  readonly patienceMs?: number | undefined;
}
export interface Message<V> {
  readonly offset: number;
  readonly value: V;
  readonly missed: number;
}
export interface PublishOptions {
  readonly signal?: AbortSignal | undefined;
}
export interface SubscribeOptions {
  readonly after?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}
export interface Topic<V = unknown> extends AsyncDisposable {
  publish: {
    (
      value: V,
      { signal }?: PublishOptions,
    ): Promise<{
      readonly offset: number;
    }>;
  };
  lastOffset: { (options?: { readonly signal?: AbortSignal | undefined }): Promise<number> };
  subscribe: { (options?: SubscribeOptions): AsyncGenerator<Message<V>, undefined> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Topic: {
  new <V = unknown>(store: AnyStore, name: string, options?: TopicOptions<V>): quorate.Topic<V>;
};
export interface TopicOptions<V> {
  readonly codec?: Codec<V> | undefined;
  readonly historyMax?: number | undefined;
}
export type Balancing = "first" | "spread";
export interface CallOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}
export interface TlsOptions {
  readonly ca?: string | Uint8Array | undefined;
  readonly certificate?: string | Uint8Array | undefined;
  readonly privateKey?: string | Uint8Array | undefined;
  readonly serverName?: string | undefined;
  readonly insecureSkipVerify?: boolean | undefined;
}
export interface UserOptions {
  readonly username: string;
  readonly password: string;
}
export interface Client extends RecipeCalls, AsyncDisposable {
  get endpoints(): readonly string[];
  range: { (request: Partial<RangeRequest>, options?: RangeCallOptions): Promise<RangeResponse> };
  rangeStream: { (request: Partial<RangeRequest>): AsyncGenerator<RangeResponse, undefined> };
  put: { (request: Partial<PutRequest>, options?: CallOptions): Promise<PutResponse> };
  deleteRange: {
    (request: Partial<DeleteRangeRequest>, options?: CallOptions): Promise<DeleteRangeResponse>;
  };
  txn: { (request: Partial<TxnRequest>, options?: CallOptions): Promise<TxnResponse> };
  compact: {
    (request: Partial<CompactionRequest>, options?: CallOptions): Promise<CompactionResponse>;
  };
  watch: { (request: Partial<WatchCreateRequest>, options?: WatchOptions2): client.Watcher };
  leaseGrant: {
    (request: Partial<LeaseGrantRequest>, options?: CallOptions): Promise<LeaseGrantResponse>;
  };
  leaseRevoke: { (id: bigint, options?: CallOptions): Promise<LeaseRevokeResponse> };
  leaseTimeToLive: {
    (
      request: Partial<LeaseTimeToLiveRequest>,
      options?: CallOptions,
    ): Promise<LeaseTimeToLiveResponse>;
  };
  leases: { (options?: CallOptions): Promise<LeaseLeasesResponse> };
  leaseKeepAliveOnce: { (id: bigint, options?: CallOptions): Promise<LeaseKeepAliveResponse> };
  leaseKeepAlive: {
    (id: bigint, options?: CallOptions): AsyncGenerator<LeaseKeepAliveResponse, void>;
  };
  memberList: {
    (request: Partial<MemberListRequest>, options?: CallOptions): Promise<MemberListResponse>;
  };
  memberAdd: {
    (request: Partial<MemberAddRequest>, options?: CallOptions): Promise<MemberAddResponse>;
  };
  memberRemove: { (id: bigint, options?: CallOptions): Promise<MemberRemoveResponse> };
  memberUpdate: {
    (id: bigint, peerUrls: readonly string[], options?: CallOptions): Promise<MemberUpdateResponse>;
  };
  memberPromote: { (id: bigint, options?: CallOptions): Promise<MemberPromoteResponse> };
  alarm: { (request: Partial<AlarmRequest>, options?: CallOptions): Promise<AlarmResponse> };
  status: { (endpoint: string, options?: CallOptions): Promise<StatusResponse> };
  hashKv: {
    (
      endpoint: string,
      request: Partial<HashKVRequest>,
      options?: CallOptions,
    ): Promise<HashKVResponse>;
  };
  defragment: { (endpoint: string, options?: CallOptions): Promise<DefragmentResponse> };
  snapshot: { (endpoint: string): AsyncGenerator<SnapshotResponse, undefined> };
  hash: { (endpoint: string, options?: CallOptions): Promise<HashResponse> };
  downgrade: {
    (request: Partial<DowngradeRequest>, options?: CallOptions): Promise<DowngradeResponse>;
  };
  moveLeader: {
    (endpoint: string, targetId: bigint, options?: CallOptions): Promise<MoveLeaderResponse>;
  };
  close: { (): void };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Client: {
  new (options: ClientOptions): client.Client;
};
export interface ClientOptions {
  readonly endpoints: readonly string[];
  readonly tls?: TlsOptions | undefined;
  readonly auth?: UserOptions | undefined;
  readonly token?: string | undefined;
  readonly requestBytesMax?: number | undefined;
  readonly replyBytesMax?: number | undefined;
  readonly callTimeoutMs?: number | undefined;
  readonly dialTimeoutMs?: number | undefined;
  readonly balancing?: quorate.Balancing | undefined;
  readonly pingIntervalMs?: number | undefined;
  readonly pingTimeoutMs?: number | undefined;
}
export declare const clientOptionNames: {
  readonly endpoints: true;
  readonly tls: true;
  readonly auth: true;
  readonly callTimeoutMs: true;
  readonly dialTimeoutMs: true;
  readonly balancing: true;
  readonly pingIntervalMs: true;
  readonly pingTimeoutMs: true;
};
export declare function connect(options: ClientOptions): client.Client;
export interface RangeCallOptions extends CallOptions {
  readonly partial?: boolean | undefined;
}
export declare function elapsedMs(then: Moment): number;
export interface Moment {
  readonly monotonicMs: number;
  readonly wallMs: number;
  readonly uptimeMs: number;
}
export declare function momentNow(): Moment;
export declare function abortedBy(signal: AbortSignal, endpoint?: string): quorate.CallAbortedError;
export declare function errorOf(
  status: GrpcStatus,
  text: string,
  call?: FailedCall,
): quorate.ClientError;
export declare const callOptionNames: {
  readonly timeoutMs: true;
  readonly signal: true;
};
export declare function optionCheck<Options extends object>(
  where: string,
  names: Names<Options>,
  hints?: Readonly<Record<string, string>>,
): (options: Options) => void;
export declare function keyBytes(key: string | Uint8Array): Uint8Array;
export declare function oneKey(key: string | Uint8Array): {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
};
export declare const openEnd: Uint8Array;
export declare function prefixEnd(prefix: Uint8Array): Uint8Array;
export declare function prefixRange(prefix: string | Uint8Array): {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
};
export declare function onAbort(
  signal: AbortSignal,
  listener: (reason: unknown) => void,
): () => void;
export declare function orAborted<T>(
  promise: Promise<T>,
  signal: AbortSignal | undefined,
  reason: (signal: AbortSignal) => Error,
): Promise<T>;
export declare function takeManyListeners(signal: AbortSignal): void;
export declare function timerMs(ms: number): number;
export declare function usesTls(endpoint: string, tls: TlsOptions | undefined): boolean;
export interface Watcher extends AsyncIterable<WatchResponse>, AsyncDisposable {
  [Symbol.asyncIterator]: { (): AsyncIterator<WatchResponse, undefined> };
  get nextRevision(): number;
  opened: { (): Promise<void> };
  requestProgress: { (): void };
  close: { (): void };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const Watcher: abstract new (...args: never) => unknown;
export interface WatchOptions2 {
  readonly signal?: AbortSignal | undefined;
  readonly createdNotify?: boolean | undefined;
}
export interface ConfigError extends Error {
  name: string;
  readonly exitCode: number;
}
export declare const ConfigError: {
  new (message: string, exitCode?: number): server.ConfigError;
};
export interface ClusterOptions {
  readonly members: Readonly<Record<string, string | readonly string[]>>;
  readonly state?: "new" | "existing" | undefined;
  readonly token?: string | undefined;
}
export interface NodeOptions {
  readonly name?: string | undefined;
  readonly dataDir?: string | undefined;
  readonly memory?: boolean | undefined;
  readonly clientUrls?: string | readonly string[] | undefined;
  readonly advertiseClientUrls?: string | readonly string[] | undefined;
  readonly peerUrls?: string | readonly string[] | undefined;
  readonly advertisePeerUrls?: string | readonly string[] | undefined;
  readonly cluster?: ClusterOptions | undefined;
  readonly tls?:
    | {
        readonly client?: TlsFiles | undefined;
        readonly peer?: TlsFiles | undefined;
      }
    | undefined;
  readonly corsOrigins?: readonly string[] | undefined;
  readonly quotaBytes?: number | undefined;
  readonly quotaCompactionRetentionMs?: number | undefined;
  readonly memoryBudgetBytes?: number | undefined;
  readonly heartbeatIntervalMs?: number | undefined;
  readonly electionTimeoutMs?: number | undefined;
  readonly autoCompaction?:
    | {
        readonly retentionMs: number;
      }
    | {
        readonly retentionRevisions: number;
      }
    | undefined;
  readonly logger?: Logger | undefined;
  readonly signal?: AbortSignal | undefined;
}
export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly trustedCaFile?: string | undefined;
}
export interface Logger {
  debug: { (fields: object, message: string): void };
  info: { (fields: object, message: string): void };
  warn: { (fields: object, message: string): void };
  error: { (fields: object, message: string): void };
}
export interface NodeStatus {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly name: string;
  readonly leader: bigint;
  readonly isLeader: boolean;
  readonly isLearner: boolean;
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  readonly revision: number;
  readonly compactedRevision: number;
  readonly sizeBytes: number;
  readonly sizeInUseBytes: number;
  readonly quotaBytes: number;
  readonly featureLevel: number;
  readonly safeFollowerCount: number;
  readonly otherMemberCount: number;
  readonly pendingProposals: number;
  readonly logWriteMs: number;
  readonly isLogStalled: boolean;
}
export interface EmbeddedNode extends AsyncDisposable {
  readonly name: string;
  get clientUrl(): string;
  get clientUrls(): readonly string[];
  get peerUrls(): readonly string[];
  get failed(): Promise<Error>;
  status: { (): NodeStatus };
  close: { (): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const EmbeddedNode: abstract new (...args: never) => unknown;
export declare function startNode(options: NodeOptions): Promise<server.EmbeddedNode>;
export declare function startTestCluster(
  size?: number,
  options?: TestNodeOptions,
): Promise<testing.TestCluster>;
export declare function startTestNode(options?: TestNodeOptions): Promise<testing.TestMember>;
export interface TestCluster extends AsyncDisposable {
  readonly members: readonly testing.TestMember[];
  get clientUrls(): string[];
  get endpoints(): string[];
  leader: { (): Promise<testing.TestMember> };
  killLeader: { (): Promise<testing.TestMember> };
  partition: { (...groups: readonly (readonly testing.TestMember[])[]): void };
  isolate: { (member?: testing.TestMember): Promise<testing.TestMember> };
  heal: { (): void };
  close: { (): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const TestCluster: abstract new (...args: never) => unknown;
export interface TestMember extends AsyncDisposable {
  readonly name: string;
  readonly clientUrl: string;
  get endpoint(): string;
  get running(): boolean;
  status: { (): NodeStatus };
  start: { (): Promise<void> };
  kill: { (): Promise<void> };
  stop: { (): Promise<void> };
  [Symbol.asyncDispose]: { (): Promise<void> };
}
export declare const TestMember: abstract new (...args: never) => unknown;
export interface TestNodeOptions {
  readonly heartbeatIntervalMs?: number | undefined;
  readonly electionTimeoutMs?: number | undefined;
  readonly quotaBytes?: number | undefined;
  readonly logger?: Logger | undefined;
}
export interface KeyvQuorateOptions {
  readonly prefix?: string | undefined;
}
export interface KeyvQuorate extends Same<import("node:events").EventEmitter> {
  readonly opts: Record<string, unknown>;
  namespace?: string | undefined;
  get: { (key: string): Promise<string | undefined> };
  getMany: { (keys: readonly string[]): Promise<(string | undefined)[]> };
  set: { (key: string, value: string, ttl?: number): Promise<boolean> };
  setMany: { (entries: readonly KeyvEntry[]): Promise<boolean[]> };
  delete: { (key: string): Promise<boolean> };
  clear: { (): Promise<void> };
  iterator: { (namespace?: string): AsyncGenerator<[key: string, value: string], void> };
  disconnect: { (): Promise<void> };
}
export declare const KeyvQuorate: abstract new (...args: never) => unknown;
export declare function quorateStore<Keyv>(
  KeyvClass: new (options: { store: keyv.KeyvQuorate }) => Keyv,
  store: StoreOrOptions,
  options?: KeyvQuorateOptions,
): Keyv;
export type QuorateDriverOptions = OwnOptions &
  (
    | QuorateOptions
    | {
        readonly store: AnyStore;
        readonly endpoints?: never;
      }
  );
export interface QuorateDriver {
  readonly name: string;
  readonly options: QuorateDriverOptions;
  getInstance: { (): AnyStore };
  hasItem: { (key: string): Promise<boolean> };
  getItem: { (key: string): Promise<string | null> };
  getItems: {
    (
      items: readonly {
        readonly key: string;
      }[],
    ): Promise<
      {
        key: string;
        value: string | null;
      }[]
    >;
  };
  setItem: { (key: string, value: string, options?: ItemOptions): Promise<void> };
  removeItem: { (key: string): Promise<void> };
  getKeys: { (base?: string): Promise<string[]> };
  clear: { (base?: string): Promise<void> };
  watch: { (listener: ChangeListener): Promise<() => void> };
  dispose: { (): void };
}
export declare function defaultExport(given: QuorateDriverOptions | AnyStore): QuorateDriver;
export interface RateLimitStoreOptions {
  readonly prefix?: string | undefined;
}
export interface ClientHits {
  readonly totalHits: number;
  readonly resetTime: Date;
}
export interface RateLimitStore {
  readonly prefix: string;
  readonly localKeys: false;
  init: { ({ windowMs }: { readonly windowMs: number }): void };
  get: { (key: string): Promise<ClientHits | undefined> };
  increment: { (key: string): Promise<ClientHits> };
  decrement: { (key: string): Promise<void> };
  resetKey: { (key: string): Promise<void> };
  resetAll: { (): Promise<void> };
  shutdown: { (): void };
}
export declare const RateLimitStore: abstract new (...args: never) => unknown;
export type GrpcStatus = (typeof grpcStatus)[keyof typeof grpcStatus];
export interface ResponseHeader {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly revision: number;
  readonly raftTerm: number;
}
export interface Scope<Out, In> {
  readonly connection: Connection;
  readonly entries: Entries<Out, In>;
  get client(): client.Client;
  get space(): Keyspace;
}
export interface Log {
  revision: number;
  firstRead: Promise<unknown> | undefined;
  isCompacted: boolean;
  readonly reads: Map<
    string,
    {
      key: Uint8Array;
      kv: KeyValue | undefined;
    }
  >;
  readonly ranges: WireRange[];
  readonly writes: Map<string, Write>;
}
export interface Compare {
  readonly result: CompareResult;
  readonly target: CompareTarget;
  readonly key: Uint8Array;
  readonly targetUnion:
    | {
        readonly kind: "version";
        readonly value: number;
      }
    | {
        readonly kind: "createRevision";
        readonly value: number;
      }
    | {
        readonly kind: "modRevision";
        readonly value: number;
      }
    | {
        readonly kind: "value";
        readonly value: Uint8Array;
      }
    | {
        readonly kind: "lease";
        readonly value: bigint;
      }
    | undefined;
  readonly rangeEnd: Uint8Array;
}
export interface RequestOp {
  readonly request:
    | {
        readonly kind: "requestRange";
        readonly value: RangeRequest;
      }
    | {
        readonly kind: "requestPut";
        readonly value: PutRequest;
      }
    | {
        readonly kind: "requestDeleteRange";
        readonly value: DeleteRangeRequest;
      }
    | {
        readonly kind: "requestTxn";
        readonly value: TxnRequest;
      }
    | undefined;
}
export interface ResponseOp {
  readonly response:
    | {
        readonly kind: "responseRange";
        readonly value: RangeResponse;
      }
    | {
        readonly kind: "responsePut";
        readonly value: PutResponse;
      }
    | {
        readonly kind: "responseDeleteRange";
        readonly value: DeleteRangeResponse;
      }
    | {
        readonly kind: "responseTxn";
        readonly value: TxnResponse;
      }
    | undefined;
}
export type TypesOf<Schema extends StandardSchema> = NonNullable<Schema["~standard"]["types"]>;
export type AnyOperation = Operation<unknown>;
export interface TimedPuts {
  put: { (request: PutRequest, options: CallOptions): Promise<PutResponse> };
  txn: { (request: TxnRequest, options: CallOptions): Promise<TxnResponse> };
}
export type Wants<Options, Name extends keyof WatchOptions> = Name extends keyof Options
  ? true extends Options[Name]
    ? true
    : false
  : false;
export interface Stored {
  readonly Op: number;
  readonly Addr: string;
  readonly Metadata: unknown;
}
export interface Holding {
  get key(): string;
  get token(): number;
  get held(): boolean;
  get signal(): AbortSignal;
  onLost: { (listener: (error: quorate.HoldLostError) => void): () => void };
  get lost(): Promise<quorate.HoldLostError>;
  throwIfLost: { (): void };
  condition: { (): Condition };
}
export interface StoreMethods {
  get: { (id: string, callback: Callback<unknown>): void };
  set: { (id: string, data: SessionData, callback?: Callback): void };
  touch: { (id: string, data: SessionData, callback?: Callback): void };
  destroy: { (id: string, callback?: Callback): void };
  length: { (callback: Callback<number>): void };
}
export interface RecipeCalls extends AuthCalls {
  campaign: {
    (request: Partial<CampaignRequest>, options?: CallOptions): Promise<CampaignResponse>;
  };
  proclaim: {
    (request: Partial<ProclaimRequest>, options?: CallOptions): Promise<ProclaimResponse>;
  };
  leader: { (request: Partial<LeaderRequest>, options?: CallOptions): Promise<LeaderResponse> };
  observe: { (request: Partial<LeaderRequest>): AsyncGenerator<LeaderResponse, undefined> };
  resign: { (request: Partial<ResignRequest>, options?: CallOptions): Promise<ResignResponse> };
  lock: { (request: Partial<LockRequest>, options?: CallOptions): Promise<LockResponse> };
  unlock: { (request: Partial<UnlockRequest>, options?: CallOptions): Promise<UnlockResponse> };
}
export interface RangeRequest {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly limit: number;
  readonly revision: number;
  readonly sortOrder: RangeRequestSortOrder;
  readonly sortTarget: RangeRequestSortTarget;
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}
export interface RangeResponse {
  readonly header: ResponseHeader | undefined;
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
  readonly count: number;
}
export interface PutRequest {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: bigint;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}
export interface PutResponse {
  readonly header: ResponseHeader | undefined;
  readonly prevKv: KeyValue | undefined;
}
export interface DeleteRangeRequest {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly prevKv: boolean;
}
export interface DeleteRangeResponse {
  readonly header: ResponseHeader | undefined;
  readonly deleted: number;
  readonly prevKvs: readonly KeyValue[];
}
export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}
export interface TxnResponse {
  readonly header: ResponseHeader | undefined;
  readonly succeeded: boolean;
  readonly responses: readonly ResponseOp[];
}
export interface CompactionRequest {
  readonly revision: number;
  readonly physical: boolean;
}
export interface CompactionResponse {
  readonly header: ResponseHeader | undefined;
}
export interface WatchCreateRequest {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly startRevision: number;
  readonly progressNotify: boolean;
  readonly filters: readonly WatchCreateRequestFilterType[];
  readonly prevKv: boolean;
  readonly watchId: bigint;
  readonly fragment: boolean;
}
export interface LeaseGrantRequest {
  readonly ttl: number;
  readonly id: bigint;
}
export interface LeaseGrantResponse {
  readonly header: ResponseHeader | undefined;
  readonly id: bigint;
  readonly ttl: number;
  readonly error: string;
}
export interface LeaseRevokeResponse {
  readonly header: ResponseHeader | undefined;
}
export interface LeaseTimeToLiveRequest {
  readonly id: bigint;
  readonly keys: boolean;
}
export interface LeaseTimeToLiveResponse {
  readonly header: ResponseHeader | undefined;
  readonly id: bigint;
  readonly ttl: number;
  readonly grantedTtl: number;
  readonly keys: readonly Uint8Array[];
}
export interface LeaseLeasesResponse {
  readonly header: ResponseHeader | undefined;
  readonly leases: readonly LeaseStatus[];
}
export interface LeaseKeepAliveResponse {
  readonly header: ResponseHeader | undefined;
  readonly id: bigint;
  readonly ttl: number;
}
export interface MemberListRequest {
  readonly linearizable: boolean;
}
export interface MemberListResponse {
  readonly header: ResponseHeader | undefined;
  readonly members: readonly Member[];
}
export interface MemberAddRequest {
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}
export interface MemberAddResponse {
  readonly header: ResponseHeader | undefined;
  readonly member: Member | undefined;
  readonly members: readonly Member[];
}
export interface MemberRemoveResponse {
  readonly header: ResponseHeader | undefined;
  readonly members: readonly Member[];
}
export interface MemberUpdateResponse {
  readonly header: ResponseHeader | undefined;
  readonly members: readonly Member[];
}
export interface MemberPromoteResponse {
  readonly header: ResponseHeader | undefined;
  readonly members: readonly Member[];
}
export interface AlarmRequest {
  readonly action: AlarmRequestAlarmAction;
  readonly memberId: bigint;
  readonly alarm: AlarmType;
}
export interface AlarmResponse {
  readonly header: ResponseHeader | undefined;
  readonly alarms: readonly AlarmMember[];
}
export interface StatusResponse {
  readonly header: ResponseHeader | undefined;
  readonly version: string;
  readonly dbSize: number;
  readonly leader: bigint;
  readonly raftIndex: number;
  readonly raftTerm: number;
  readonly raftAppliedIndex: number;
  readonly errors: readonly string[];
  readonly dbSizeInUse: number;
  readonly isLearner: boolean;
  readonly storageVersion: string;
  readonly dbSizeQuota: number;
  readonly downgradeInfo: DowngradeInfo | undefined;
}
export interface HashKVRequest {
  readonly revision: number;
}
export interface HashKVResponse {
  readonly header: ResponseHeader | undefined;
  readonly hash: number;
  readonly compactRevision: number;
  readonly hashRevision: number;
}
export interface DefragmentResponse {
  readonly header: ResponseHeader | undefined;
}
export interface SnapshotResponse {
  readonly header: ResponseHeader | undefined;
  readonly remainingBytes: number;
  readonly blob: Uint8Array;
  readonly version: string;
}
export interface HashResponse {
  readonly header: ResponseHeader | undefined;
  readonly hash: number;
}
export interface DowngradeRequest {
  readonly action: DowngradeRequestDowngradeAction;
  readonly version: string;
}
export interface DowngradeResponse {
  readonly header: ResponseHeader | undefined;
  readonly version: string;
}
export interface MoveLeaderResponse {
  readonly header: ResponseHeader | undefined;
}
export interface FailedCall {
  readonly endpoint?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly cause?: unknown;
}
export type Names<Options> = Readonly<Record<keyof Options, true>>;
export interface WatchResponse {
  readonly header: ResponseHeader | undefined;
  readonly watchId: bigint;
  readonly created: boolean;
  readonly canceled: boolean;
  readonly compactRevision: number;
  readonly cancelReason: string;
  readonly fragment: boolean;
  readonly events: readonly Event[];
}
export interface KeyvEntry {
  readonly key: string;
  readonly value: string;
  readonly ttl?: number | undefined;
}
export type StoreOrOptions = AnyStore | QuorateOptions;
export interface OwnOptions {
  readonly prefix?: string | undefined;
  readonly ttl?: number | undefined;
}
export interface ItemOptions {
  readonly ttl?: number | undefined;
}
export type ChangeListener = (event: "update" | "remove", key: string) => void;
export declare const grpcStatus: {
  readonly ok: 0;
  readonly cancelled: 1;
  readonly unknown: 2;
  readonly invalidArgument: 3;
  readonly deadlineExceeded: 4;
  readonly notFound: 5;
  readonly alreadyExists: 6;
  readonly permissionDenied: 7;
  readonly resourceExhausted: 8;
  readonly failedPrecondition: 9;
  readonly aborted: 10;
  readonly outOfRange: 11;
  readonly unimplemented: 12;
  readonly internal: 13;
  readonly unavailable: 14;
  readonly dataLoss: 15;
  readonly unauthenticated: 16;
};
export interface Connection {
  readonly client: client.Client;
  readonly writes: TimedPuts;
  readonly leases: Set<{
    abandon: { (): void };
  }>;
}
export interface Entries<Out, In> {
  readonly space: Keyspace;
  readonly codec: Codec<Out, In>;
  encode: { (key: string, value: In): Awaitable<Uint8Array> };
  decode: { (kv: KeyValue): Awaitable<Entry<Out>> };
  decodeAll: { (kvs: readonly KeyValue[]): Awaitable<Entry<Out>[]> };
  decodeSome: { (kv: KeyValue | undefined): Awaitable<Entry<Out> | undefined> };
}
export interface Keyspace {
  readonly prefix: Uint8Array;
  below: { (prefix: string): Keyspace };
  toWire: { (key: string): Uint8Array };
  fromWire: { (key: Uint8Array): string };
  rangeToWire: { (range: KeyRange): WireRange };
  deletionToWire: { (range: KeyRange): WireRange };
}
export interface KeyValue {
  readonly key: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly value: Uint8Array;
  readonly lease: bigint;
}
export interface WireRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}
export type Write =
  | {
      readonly kind: "put";
      readonly request: PutRequest;
    }
  | {
      readonly kind: "delete";
      readonly key: Uint8Array;
    };
export type CompareResult = number;
export type CompareTarget = number;
export type Callback<T = void> = (error?: unknown, result?: T) => void;
export interface SessionData {
  readonly cookie: {
    readonly originalMaxAge?: number | null | undefined;
    readonly expires?: unknown;
  };
}
export interface AuthCalls {
  authEnable: { (options?: CallOptions): Promise<AuthEnableResponse> };
  authDisable: { (options?: CallOptions): Promise<AuthDisableResponse> };
  authStatus: { (options?: CallOptions): Promise<AuthStatusResponse> };
  authenticate: {
    (request: Partial<AuthenticateRequest>, options?: CallOptions): Promise<AuthenticateResponse>;
  };
  userAdd: {
    (request: Partial<AuthUserAddRequest>, options?: CallOptions): Promise<AuthUserAddResponse>;
  };
  userGet: {
    (request: Partial<AuthUserGetRequest>, options?: CallOptions): Promise<AuthUserGetResponse>;
  };
  userList: { (options?: CallOptions): Promise<AuthUserListResponse> };
  userDelete: {
    (
      request: Partial<AuthUserDeleteRequest>,
      options?: CallOptions,
    ): Promise<AuthUserDeleteResponse>;
  };
  userChangePassword: {
    (
      request: Partial<AuthUserChangePasswordRequest>,
      options?: CallOptions,
    ): Promise<AuthUserChangePasswordResponse>;
  };
  userGrantRole: {
    (
      request: Partial<AuthUserGrantRoleRequest>,
      options?: CallOptions,
    ): Promise<AuthUserGrantRoleResponse>;
  };
  userRevokeRole: {
    (
      request: Partial<AuthUserRevokeRoleRequest>,
      options?: CallOptions,
    ): Promise<AuthUserRevokeRoleResponse>;
  };
  roleAdd: {
    (request: Partial<AuthRoleAddRequest>, options?: CallOptions): Promise<AuthRoleAddResponse>;
  };
  roleGet: {
    (request: Partial<AuthRoleGetRequest>, options?: CallOptions): Promise<AuthRoleGetResponse>;
  };
  roleList: { (options?: CallOptions): Promise<AuthRoleListResponse> };
  roleDelete: {
    (
      request: Partial<AuthRoleDeleteRequest>,
      options?: CallOptions,
    ): Promise<AuthRoleDeleteResponse>;
  };
  roleGrantPermission: {
    (
      request: Partial<AuthRoleGrantPermissionRequest>,
      options?: CallOptions,
    ): Promise<AuthRoleGrantPermissionResponse>;
  };
  roleRevokePermission: {
    (
      request: Partial<AuthRoleRevokePermissionRequest>,
      options?: CallOptions,
    ): Promise<AuthRoleRevokePermissionResponse>;
  };
}
export interface CampaignRequest {
  readonly name: Uint8Array;
  readonly lease: bigint;
  readonly value: Uint8Array;
}
export interface CampaignResponse {
  readonly header: ResponseHeader | undefined;
  readonly leader: LeaderKey | undefined;
}
export interface ProclaimRequest {
  readonly leader: LeaderKey | undefined;
  readonly value: Uint8Array;
}
export interface ProclaimResponse {
  readonly header: ResponseHeader | undefined;
}
export interface LeaderRequest {
  readonly name: Uint8Array;
}
export interface LeaderResponse {
  readonly header: ResponseHeader | undefined;
  readonly kv: KeyValue | undefined;
}
export interface ResignRequest {
  readonly leader: LeaderKey | undefined;
}
export interface ResignResponse {
  readonly header: ResponseHeader | undefined;
}
export interface LockRequest {
  readonly name: Uint8Array;
  readonly lease: bigint;
}
export interface LockResponse {
  readonly header: ResponseHeader | undefined;
  readonly key: Uint8Array;
}
export interface UnlockRequest {
  readonly key: Uint8Array;
}
export interface UnlockResponse {
  readonly header: ResponseHeader | undefined;
}
export type RangeRequestSortOrder = number;
export type RangeRequestSortTarget = number;
export type WatchCreateRequestFilterType = number;
export interface LeaseStatus {
  readonly id: bigint;
}
export interface Member {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}
export type AlarmRequestAlarmAction = number;
export type AlarmType = number;
export interface AlarmMember {
  readonly memberId: bigint;
  readonly alarm: AlarmType;
}
export interface DowngradeInfo {
  readonly enabled: boolean;
  readonly targetVersion: string;
}
export type DowngradeRequestDowngradeAction = number;
export interface Event {
  readonly type: EventType;
  readonly kv: KeyValue | undefined;
  readonly prevKv: KeyValue | undefined;
}
export interface AuthEnableResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthDisableResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthStatusResponse {
  readonly header: ResponseHeader | undefined;
  readonly enabled: boolean;
  readonly authRevision: number;
}
export interface AuthenticateRequest {
  readonly name: string;
  readonly password: string;
}
export interface AuthenticateResponse {
  readonly header: ResponseHeader | undefined;
  readonly token: string;
}
export interface AuthUserAddRequest {
  readonly name: string;
  readonly password: string;
  readonly options: UserAddOptions | undefined;
  readonly hashedPassword: string;
}
export interface AuthUserAddResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthUserGetRequest {
  readonly name: string;
}
export interface AuthUserGetResponse {
  readonly header: ResponseHeader | undefined;
  readonly roles: readonly string[];
}
export interface AuthUserListResponse {
  readonly header: ResponseHeader | undefined;
  readonly users: readonly string[];
}
export interface AuthUserDeleteRequest {
  readonly name: string;
}
export interface AuthUserDeleteResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthUserChangePasswordRequest {
  readonly name: string;
  readonly password: string;
  readonly hashedPassword: string;
}
export interface AuthUserChangePasswordResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthUserGrantRoleRequest {
  readonly user: string;
  readonly role: string;
}
export interface AuthUserGrantRoleResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthUserRevokeRoleRequest {
  readonly name: string;
  readonly role: string;
}
export interface AuthUserRevokeRoleResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthRoleAddRequest {
  readonly name: string;
}
export interface AuthRoleAddResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthRoleGetRequest {
  readonly role: string;
}
export interface AuthRoleGetResponse {
  readonly header: ResponseHeader | undefined;
  readonly perm: readonly Permission[];
}
export interface AuthRoleListResponse {
  readonly header: ResponseHeader | undefined;
  readonly roles: readonly string[];
}
export interface AuthRoleDeleteRequest {
  readonly role: string;
}
export interface AuthRoleDeleteResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthRoleGrantPermissionRequest {
  readonly name: string;
  readonly perm: Permission | undefined;
}
export interface AuthRoleGrantPermissionResponse {
  readonly header: ResponseHeader | undefined;
}
export interface AuthRoleRevokePermissionRequest {
  readonly role: string;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}
export interface AuthRoleRevokePermissionResponse {
  readonly header: ResponseHeader | undefined;
}
export interface LeaderKey {
  readonly name: Uint8Array;
  readonly key: Uint8Array;
  readonly rev: number;
  readonly lease: bigint;
}
export type EventType = number;
export interface UserAddOptions {
  readonly noPassword: boolean;
}
export interface Permission {
  readonly permType: PermissionType;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}
export type PermissionType = number;
