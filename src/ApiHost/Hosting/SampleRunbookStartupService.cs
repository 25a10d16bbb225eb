using Cavra.Actors.Application.SampleData;
using Cavra.Actors.Evidence.Controls;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Loads the sample runbooks when a development instance starts. Any other server gets only the one that <c>cavra host audit</c> needs.
/// The folder is <c>CAVRA_RUNBOOKS</c> if that is set. Otherwise, it is the <c>runbooks</c> folder in <c>CAVRA_HOME</c>, next to the
/// executable or in the enclosing source tree.
/// </summary>
internal sealed class SampleRunbookStartupService(SampleRunbookLoader loader, ApiSettings settings, IConfiguration configuration)
    : IHostedLifecycleService
{
    /// <summary>
    /// Loads the samples after the ports are open, so that loading does not delay workers that reconnect to a restarted server.
    /// </summary>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        if (FindSampleFolder() is not { } folder) return;
        if (settings.IsDevelopment)
        {
            var tenants = DevelopmentFileWriter.Users.Select(user => user.Tenant).Distinct();
            await loader.LoadSamplesAsync(folder, [.. tenants], settings.Data, cancellationToken);
            return;
        }

        foreach (var tenant in new[] { settings.AdminTenant, settings.Claims.DefaultTenant }.OfType<string>().Distinct())
            await loader.AddIfMissingAsync(folder, HostLoginsControl.LogCollectorRunbookId, new(tenant), cancellationToken);
    }

    /// <inheritdoc/>
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private string? FindSampleFolder()
    {
        if (configuration["RUNBOOKS"] is { Length: > 0 } configured)
            return Directory.Exists(configured) ? configured : null;
        if (Environment.GetEnvironmentVariable("CAVRA_HOME") is { Length: > 0 } home && Directory.Exists(Path.Combine(home, "runbooks")))
            return Path.Combine(home, "runbooks");
        var packaged = Path.Combine(AppContext.BaseDirectory, "runbooks");
        if (Directory.Exists(packaged)) return packaged;
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (directory is not null && !File.Exists(Path.Combine(directory.FullName, "Cavra.Actors.sln"))) directory = directory.Parent;
        return directory is not null && Directory.Exists(Path.Combine(directory.FullName, "runbooks"))
            ? Path.Combine(directory.FullName, "runbooks")
            : null;
    }
}
