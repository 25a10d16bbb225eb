using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests;

/// <summary>A command with a ticket joins its investigation. In a shared installation, that would change the next test's commands.</summary>
internal static class OpenInvestigations
{
    internal static async Task CloseAllAsync(RunningInstallation installation)
    {
        using var client = installation.CreateClient();
        var page = await client.GetFromJsonAsync<JsonNode>("/api/v1/investigations?state=open&limit=200");
        foreach (var investigation in page!["items"]!.AsArray())
        {
            // One whose run still waits cannot be closed, and must not hide the test's own result.
            var path = $"/api/v1/investigations/{investigation!["investigation_id"]}/close";
            using var response = await client.PostAsJsonAsync(path, new { outcome = "the test has ended" });
        }
    }
}
