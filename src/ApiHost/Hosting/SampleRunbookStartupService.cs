using Cavra.Actors.Application.SampleData;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Loads the sample runbooks when a development instance starts. The folder is <c>CAVRA_RUNBOOKS</c> if that is set. Otherwise, it is the
/// <c>runbooks</c> folder in <c>CAVRA_HOME</c>, next to the executable or in the enclosing source tree.
/// </summary>
internal sealed class SampleRunbookStartupService(SampleRunbookLoader loader, ApiSettings settings, IConfiguration configuration)
    : IHostedLifecycleService
{
    /// <summary>
    /// Loads the samples after the ports are open, so that loading does not delay workers that reconnect to a restarted server.
    /// </summary>
    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        if (!settings.IsDevelopment || FindSampleFolder(configuration) is not { } folder)
            return;
        await loader.LoadSamplesAsync(folder, [.. DevelopmentFileWriter.Users.Select(p => p.Tenant).Distinct()], settings.Data, cancellationToken);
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

    internal static string? FindSampleFolder(IConfiguration configuration)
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
