using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;

namespace Cavra.Actors.ConsoleTests.Runs;

/// <summary>A test runbook whose output and exit code are determined by its inputs.</summary>
internal static class VolumeRunbook
{
    public const string Id = "rb-volume";

    private const string Yaml = """
        runbook_id: rb-volume
        title: Free space on a volume
        owner: sre
        environments: [dev]
        inputs:
          - {name: volume}
          - {name: code, type: integer, default: 0}
        steps:
          - {name: Look, command: [/bin/echo, "always the same"], confidence_score: 0.99}
          - name: Clean
            on_failure: fail
            shell: true
            command: "echo cleaning {{inputs.volume}}; [ {{inputs.code}} = 0 ] || echo no space left on {{inputs.volume}} >&2; exit {{inputs.code}}"
            confidence_score: 0.99
        """;

    /// <summary>Saves the runbook. Saving the same source again does not create a new version.</summary>
    public static async Task SaveAsync(ConsoleFixture fixture)
    {
        using var admin = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, Id, Yaml);
    }

    /// <summary>Runs the runbook until the session completes, fails or pauses, and returns the session ID.</summary>
    public static async Task<long> RunToCompletionAsync(ConsoleFixture fixture, string ticket, string volume, int code = 0)
    {
        using var api = fixture.Installation.CreateClient("operator");
        using var response = await api.PostAsJsonAsync(
            "/api/v1/executions",
            new { ticket_id = ticket, runbook_id = Id, environment_profile = "dev-flex", inputs = new { volume, code } });
        var text = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue(text);
        var id = JsonDocument.Parse(text).RootElement.GetProperty("session_id").GetInt64();
        for (long since = 0, rounds = 0; rounds < 20; rounds++)
        {
            var page = await api.GetFromJsonAsync<JsonElement>(new Uri($"/api/v1/executions/{id}/events?since={since}&wait=5", UriKind.Relative));
            var eventTypes = page.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event").GetString());
            if (eventTypes.Any(e => e is "session.completed" or "session.failed" or "session.paused")) return id;
            since = page.GetProperty("next").GetInt64();
        }

        throw new TimeoutException($"session {id} does not end");
    }
}
