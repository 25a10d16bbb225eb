using Cavra.Actors.Installation.Files;
using Cavra.Actors.Silo.Hosting.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Silo.Hosting;

/// <summary>Holds the private PostgreSQL for the processes of a local cluster, any of which may be killed (<c>cavra cluster up</c>).</summary>
internal static class DatabaseHost
{
    /// <summary>Runs until the process is told to stop; <c>dev-NAME.json</c> says where the database is.</summary>
    public static async Task RunAsync(ServerSettings settings, IConfiguration configuration)
    {
        settings.Data.Create();
        PrivateFile.CreateFolder(settings.Data.Logs);
        using var loggers = LogFiles.Open(settings, configuration);
        await using var storage = CavraSilo.OpenStorage(configuration, settings.Data.Root, settings.Host, TimeProvider.System, loggers);
        await storage.StartAsync(CancellationToken.None);
        // No host has said where it is: whom the membership names was killed with the whole cluster.
        if (!Directory.EnumerateFiles(settings.Data.Root, "dev*.json").Any()) await storage.ForgetSilos(CancellationToken.None);
        settings.CreateDevFile(address: "", storage.ConnectionString).Write(settings.DevFile);
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddSingleton(loggers);
        using var host = builder.Build();
        await host.RunAsync();
        File.Delete(settings.DevFile);
    }
}
