using Cavra.Actors.Installation.Files;
using Cavra.Actors.Silo.Hosting.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.Silo.Hosting;

/// <summary>
/// Runs the private PostgreSQL for a local cluster (<c>cavra cluster up</c>) in its own process, so that any of the other processes can be
/// killed.
/// </summary>
internal static class LocalDatabaseServer
{
    /// <summary>Runs until the process is stopped. Writes the database's connection details to <c>dev-NAME.json</c>.</summary>
    public static async Task RunAsync(ServerSettings settings, IConfiguration configuration)
    {
        settings.Data.EnsureCreated();
        PrivateFile.CreateFolder(settings.Data.LogsDirectory);
        using var loggers = ServerLoggerFactory.Create(settings, configuration);
        await using var storage = CavraSiloExtensions.OpenStorage(
            configuration, settings.Data.Root, settings.ServerName, TimeProvider.System, loggers);
        await storage.StartAsync(CancellationToken.None);
        // No server has written its dev file, so the whole cluster was killed and the membership entries are stale.
        if (!Directory.EnumerateFiles(settings.Data.Root, "dev*.json").Any()) await storage.ClearMembershipTableAsync(CancellationToken.None);
        settings.CreateDevFile(address: "", storage.ConnectionString).Write(settings.DevFilePath);
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddSingleton(loggers);
        using var host = builder.Build();
        await host.RunAsync();
        File.Delete(settings.DevFilePath);
    }
}
