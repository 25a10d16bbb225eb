using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Starts individual sessions and waits for them to end.</summary>
internal static class BenchSessionClient
{
    internal static async Task<long> StartSessionAsync(
        RunningInstallation installation,
        string runbook,
        string? prefer = null,
        CancellationToken cancellationToken = default
    )
    {
        using var http = installation.CreateClient("operator");
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri("/api/v1/executions", UriKind.Relative))
        {
            Content = new StringContent(
                $$"""{"ticket_id":"BENCH-{{Guid.NewGuid():N}}","runbook_id":"{{runbook}}","environment_profile":"dev-flex"}""",
                Encoding.UTF8,
                "application/json"
            ),
        };
        if (prefer is not null) request.Headers.Add("Prefer", prefer);
        using var response = await http.SendAsync(request, cancellationToken);
        var text = await response.Content.ReadAsStringAsync(cancellationToken);
        if (!response.IsSuccessStatusCode) throw new InvalidOperationException($"start of {runbook}: {(int)response.StatusCode} {text}");
        using var document = JsonDocument.Parse(text);
        return document.RootElement.GetProperty("session_id").GetInt64();
    }

    /// <summary>Long-polls until the session ends and returns the name of its final event.</summary>
    internal static async Task<string> WaitForSessionEndAsync(RunningInstallation installation, long session, CancellationToken cancellationToken)
    {
        using var http = installation.CreateClient("operator");
        var since = 0L;
        while (true)
        {
            using var document = JsonDocument.Parse(
                await http.GetStringAsync(
                    new Uri($"/api/v1/executions/{session}/events?since={since}&limit=1000&wait=25", UriKind.Relative),
                    cancellationToken
                )
            );
            since = document.RootElement.GetProperty("next").GetInt64();
            if (document.RootElement.GetProperty("end").GetBoolean())
            {
                var events = document.RootElement.GetProperty("events");
                return events.GetArrayLength() > 0 ? events[events.GetArrayLength() - 1].GetProperty("event").GetString()! : "ended";
            }
        }
    }
}
