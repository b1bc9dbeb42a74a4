import redis,sys,time,statistics as st,os,subprocess
S=[(23791,sys.argv[1]),(23792,sys.argv[2])]
cpu=lambda p:int(open(f'/proc/{p}/schedstat').read().split()[0])/1e3
nv=lambda p:int(open(f'/proc/{p}/status').read().split('nonvoluntary_ctxt_switches:')[1].split()[0])
def go(name,think):
  R=[[],[]]
  for rnd in range(6):
    for i,(port,pid) in enumerate(S):
      r=redis.Redis(port=port); r.set('a','x'*256); c=cpu(pid); v=nv(pid); t=time.time(); n=0
      while time.time()-t<.7:
        r.get('a'); n+=1
        if think:
          e=time.perf_counter()+think
          while time.perf_counter()<e: pass
      if rnd: R[i].append((n/.7,(cpu(pid)-c)/n,(nv(pid)-v)/n))
  print(name,[(round(st.median(x[0] for x in r)),round(st.median(x[1] for x in r),1),round(st.median(x[2] for x in r),3)) for r in R],flush=True)
go('redis-py',0)
x=subprocess.Popen(['timeout','20','sh','-c','while :; do :; done']); go('one hog',0); x.terminate(); x.wait()
h=[subprocess.Popen(['timeout','20','sh','-c','while :; do :; done']) for _ in range(2)]
go('two hogs',0)
for x in h: x.terminate(); x.wait()
for _,p in S: subprocess.run(['taskset','-apc','0',p],stdout=subprocess.DEVNULL)
os.sched_setaffinity(0,{0}); go('one core',0)
