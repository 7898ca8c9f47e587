"""Makes one call of each kind after a pause, and then waits. After a restart it prints what it finds instead."""
import os
import time

if os.path.exists("points"):
    print("found", {name: os.path.getsize("points/" + name) for name in sorted(os.listdir("points"))}, flush=True)
else:
    os.mkdir("points")
    os.sync()
    time.sleep(1)
    file = os.open("points/new", os.O_WRONLY | os.O_CREAT | os.O_EXCL)
    print("wrote", os.write(file, b"x" * 100), flush=True)
    os.fsync(file)
    os.ftruncate(file, 60)
    os.rename("points/new", "points/state")
    os.fsync(os.open("points", os.O_RDONLY))
    os.write(os.open("points/state", os.O_WRONLY | os.O_APPEND | os.O_DSYNC), b"y" * 40)
    os.unlink("points/state")
time.sleep(3600)
