using Cavra.Actors.WorkerAgent.Hosting;

return await WorkerEntryPoint.RunAsync(args);
