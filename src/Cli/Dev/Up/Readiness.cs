using System.Net;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Waits for the servers and workers of a local instance to become ready.</summary>
internal static class Readiness
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan SayEvery = TimeSpan.FromSeconds(5);

    /// <summary>Waits until the API server has written <c>dev.json</c> and <c>/readyz</c> succeeds.</summary>
    /// <exception cref="CliFailureException">The server exited or did not become ready in time.</exception>
    internal static Task<DevFile> WaitForApiAsync(
        CliContext context,
        LocalInstallation installation,
        Child api,
        TimeSpan limit,
        CancellationToken cancellationToken
    ) => WaitForHostAsync(context, installation.Data, DataDirectory.DefaultHost, api, limit, cancellationToken);

    /// <summary>Waits until the named server has written its connection file and, if it has an API address, <c>/readyz</c> succeeds.</summary>
    /// <exception cref="CliFailureException">The server exited or did not become ready in time.</exception>
    internal static async Task<DevFile> WaitForHostAsync(
        CliContext context,
        DataDirectory data,
        string host,
        Child process,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        var started = context.Time.GetTimestamp();
        var said = TimeSpan.Zero;
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
        while (true)
        {
            if (process.HasExited)
                throw Failed(data, host, $"{process.Program.Name} exited with code {process.ExitCode}", process);
            if (DevFile.Read(data.DevFileOf(host)) is { } dev && (dev.Api.Length == 0 || await IsReadyAsync(http, dev, cancellationToken)))
                return dev;
            var waited = context.Time.GetElapsedTime(started);
            if (waited > limit) throw Failed(data, host, $"{process.Program.Name} is not ready after {limit.TotalSeconds:0} s", process);
            if (waited - said >= SayEvery)
            {
                said = waited;
                await context.Out.WriteLineAsync($"cavra: still starting ({waited.TotalSeconds:0} s)");
            }
            await context.Delay(Tick, cancellationToken);
        }
    }

    /// <summary>
    /// Waits until the local workers have connected, and returns false on timeout. Returns true immediately with an external identity
    /// provider, because there is no token to query the API with.
    /// </summary>
    internal static async Task<bool> WaitForWorkersAsync(
        CliContext context,
        DevFile dev,
        int workers,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        if (workers == 0 || !dev.Tokens.TryGetValue("viewer", out var viewer)) return true;
        var started = context.Time.GetTimestamp();
        using var api = new ApiClient(new ApiTarget(new Uri(dev.Api), viewer));
        while (context.Time.GetElapsedTime(started) < limit)
        {
            try
            {
                var page = await api.GetAsync("/api/v1/workers?limit=200", cancellationToken);
                if (
                    page.Items("items")
                        .Count(w => w.Text("worker_id").StartsWith("local-", StringComparison.Ordinal) && w.Text("state") is not "offline") >= workers
                )
                    return true;
            }
            catch (CliFailureException)
            {
                // The API is not available yet. Keep polling until the timeout.
            }
            await context.Delay(Tick, cancellationToken);
        }
        return false;
    }

    private static async Task<bool> IsReadyAsync(HttpClient http, DevFile dev, CancellationToken cancellationToken)
    {
        try
        {
            using var answer = await http.GetAsync(new Uri(new Uri(dev.Api), "/readyz"), cancellationToken);
            return answer.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return false;
        }
    }

    private static CliFailureException Failed(DataDirectory data, string host, string what, Child process)
    {
        var words = process.LastWords();
        var text = words.Count > 0 ? ":\n  " + string.Join("\n  ", words) : ".";
        return new CliFailureException($"{what}{text}\n  log file: {Path.Combine(data.Logs, host + ".log")}");
    }
}
