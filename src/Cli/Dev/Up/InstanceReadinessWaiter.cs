using System.Net;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Waits for the servers and workers of a local instance to become ready.</summary>
internal static class InstanceReadinessWaiter
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SlowStartDelay = TimeSpan.FromMinutes(1);

    // A server exits if it cannot start, so this limit only ends the wait for one that hangs.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromHours(1);
    private static readonly TimeSpan MinWorkerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns how long to wait for the workers. They are slow wherever the servers were.</summary>
    internal static TimeSpan GetWorkerTimeout(TimeSpan serverStartTime) => serverStartTime > MinWorkerTimeout ? serverStartTime : MinWorkerTimeout;

    /// <summary>Waits until the named server has written its connection file and, if it has an API address, <c>/readyz</c> succeeds.</summary>
    /// <exception cref="CliFailureException">The server exited or did not become ready in time.</exception>
    internal static async Task<DevFile> WaitForServerAsync(
        CliContext context,
        DataDirectory data,
        string serverName,
        LocalChildProcess process,
        CancellationToken cancellationToken
    )
    {
        var started = context.Time.GetTimestamp();
        var lastProgress = TimeSpan.Zero;
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
        while (true)
        {
            if (process.HasExited)
                throw CreateStartupException(data, serverName, $"{process.Program.Name} exited with code {process.ExitCode}", process);
            if (DevFile.Read(data.GetDevFilePath(serverName)) is { } devFile
                && (devFile.Api.Length == 0 || await IsReadyAsync(http, devFile, cancellationToken)))
                return devFile;
            var waited = context.Time.GetElapsedTime(started);
            if (waited > StartTimeout)
                throw CreateStartupException(data, serverName, $"{process.Program.Name} is not ready after {waited.TotalMinutes:0} minutes", process);
            var isSlow = waited >= SlowStartDelay;
            if (waited - lastProgress >= (isSlow ? SlowStartDelay : ProgressInterval))
            {
                lastProgress = waited;
                var hint = isSlow ? $"; the logs are in {data.LogsDirectory}" : "";
                await context.Out.WriteLineAsync($"cavra: still starting ({waited.TotalSeconds:0} s){hint}");
            }
            await context.Delay(PollInterval, cancellationToken);
        }
    }

    /// <summary>
    /// Waits until the local workers have connected, and returns false on timeout. Returns true immediately with an external identity
    /// provider, because there is no token to query the API with.
    /// </summary>
    internal static async Task<bool> WaitForWorkersAsync(
        CliContext context,
        DevFile devFile,
        int workers,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        if (workers == 0 || !devFile.Tokens.TryGetValue("viewer", out var viewerToken))
            return true;
        var started = context.Time.GetTimestamp();
        using var api = new ApiClient(new ApiConnectionSettings(new Uri(devFile.Api), viewerToken));
        while (context.Time.GetElapsedTime(started) < timeout)
        {
            try
            {
                var page = await api.Client.Workers.GetAsync(new() { Limit = 200 }, cancellationToken);
                if (page.Items.Count(w => w.WorkerId.StartsWith("local-", StringComparison.Ordinal) && w.State != "offline") >= workers)
                    return true;
            }
            catch (CliFailureException)
            {
                // The API is not available yet. Keep polling until the timeout.
            }
            await context.Delay(PollInterval, cancellationToken);
        }
        return false;
    }

    private static async Task<bool> IsReadyAsync(HttpClient http, DevFile devFile, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await http.GetAsync(new Uri(new Uri(devFile.Api), "/readyz"), cancellationToken);
            return response.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return false;
        }
    }

    private static CliFailureException CreateStartupException(DataDirectory data, string serverName, string message, LocalChildProcess process)
    {
        var stderrLines = process.ReadStderrTail();
        var text = stderrLines.Count > 0 ? ":\n  " + string.Join("\n  ", stderrLines) : ".";
        return new CliFailureException($"{message}{text}\n  log file: {Path.Combine(data.LogsDirectory, serverName + ".log")}");
    }
}
