using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Installation.Runtime;

// Later threads inherit this, so no program that the server starts receives its capability for port 443.
BubblewrapThread.ClearAmbientCapabilities();
return await ApiProgram.RunAsync(args);
