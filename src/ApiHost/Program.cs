using Cavra.Actors.ApiHost.Hosting;

return await ApiProgram.RunAsync(args);
