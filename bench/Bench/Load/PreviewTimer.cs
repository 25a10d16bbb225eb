using System.Diagnostics;
using System.Net.Http.Json;

namespace Cavra.Actors.Bench.Load;

/// <summary>Times an ad hoc command until it asks for approval. It waits for events, as the CLI does, because polling slows the server.</summary>
internal static class PreviewTimer
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    /// <summary>Returns the time in milliseconds, and cancels the run.</summary>
    /// <param name="count">The number of entries that the last list must have, or null for no preview.</param>
    /// <param name="expectedText">Text that the run's events must contain.</param>
    internal static async Task<double> MeasureAsync(
        HttpClient client, object request, int? count, CancellationToken cancellationToken, string? expectedText = null)
    {
        var clock = Stopwatch.StartNew();
        using var started = await client.PostAsJsonAsync("/api/v1/commands", request, cancellationToken);
        var run = await started.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(cancellationToken);
        var path = $"/api/v1/executions/{run.GetProperty("session_id")}";
        while (!run.GetProperty("state").ValueEquals("waiting_for_approval"))
        {
            if (clock.Elapsed > Timeout)
                throw new TimeoutException($"the run is {run.GetProperty("state")}");
            await GetAsync($"/events?since={run.GetProperty("last_event_seq")}&wait=5&limit=1");
            run = await GetAsync("?view=brief");
        }

        var elapsed = clock.Elapsed.TotalMilliseconds;
        var lists = count is null ? default : (await GetAsync("/steps/1/matches")).GetProperty("hosts")[0].GetProperty("lists");
        if (count is not null && lists.EnumerateArray().Last().GetProperty("count").GetInt32() != count)
            throw new InvalidOperationException($"the preview did not list {count} entries");
        if (expectedText is not null && !(await GetAsync("/events?limit=1000")).GetRawText().Contains(expectedText, StringComparison.Ordinal))
            throw new InvalidOperationException($"the preview did not contain {expectedText}");
        using var cancelled = await client.PostAsJsonAsync($"{path}/cancel", new { reason = "measured" }, cancellationToken);
        cancelled.EnsureSuccessStatusCode();
        return elapsed;

        Task<JsonElement> GetAsync(string suffix) => client.GetFromJsonAsync<JsonElement>(path + suffix, cancellationToken);
    }
}
