using Cavra.Actors.Silo.Hosting;

return await SiloProgram.RunAsync(args);
