using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>Pins every field of the preview response that clients read.</summary>
[Collection(ApiCollection.Name)]
public sealed class PreviewResponseSnapshotTests(ApiFixture fixture)
{
    private const string StepsYaml = """
          - {name: Look, id: look, command: [df, /srv], outputs: [{name: used, pattern: '(\d+)%'}], connector: host}
          - name: Free
            description: Frees {{inputs.folder}}
            command: [rm, -r, "{{inputs.folder}}", "{{steps.look.used}}"]
            when: int(steps.look.used) > 90
            rollback: {command: [restore, /srv/old]}
            credentials: [{id: cred-a, env: A}]
            writable: [/srv]
            network: ["db-1:5432"]
            targets: [db-1]
            action_budget: {per: 1h, max: 1}
            blast_radius: high
          - {name: Never, when: inputs.folder == 'none', command: [reboot], destructive: true, irreversible: true}
          - name: Restart
            hosts: role=web
            rollout: {at_once: 1, canary: 1}
            become: root
            credentials: [{id: cred-a, env: A}]
            command: [systemctl, restart, nginx]
            rollback: {command: [systemctl, start, nginx]}
          - {name: Sure, ask: Is all well?, answers: [good, bad]}

        """;

    [Fact]
    public async Task Preview_AllStepKinds_MatchesSnapshot()
    {
        var tenant = fixture.CreateTenant();
        await tenant.Approver.GetAsync("/api/v1/executions");
        var key = await tenant.Admin.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-a?scope=dev", new ByteArrayContent("no key"u8.ToArray())
        {
            Headers = { ContentType = new("application/octet-stream") },
        });
        key.Status.ShouldBe(201, key.Text);
        foreach (var host in new[] { "web-1", "web-2" })
        {
            var saved = await tenant.Admin.PutAsync($"/api/v1/hosts/{host}", new
            {
                address = "192.0.2.1",
                user = "u",
                key_credential = "cred-a",
                environment = "dev",
                host_keys = new[] { "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc" },
                labels = new { role = "web" },
            });
            saved.Status.ShouldBe(201, saved.Text);
        }

        await tenant.SaveRunbookAsync("rb-all", StepsYaml, "inputs: [{name: folder, default: /srv/old}]\n");
        var preview = await tenant.Operator.PostAsync(
            "/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-all", environment_profile = "dev-flex" });

        preview.Status.ShouldBe(200, preview.Text);
        GeneratedDocument.CompareOrWrite("tests/ApiHost.Tests/Executions/preview.json", FormatSortedJson(JsonNode.Parse(preview.Text)!)).ShouldBeNull();
    }

    /// <summary>Formats the JSON with sorted properties, because clients do not depend on property order.</summary>
    private static string FormatSortedJson(JsonNode response) =>
        SortProperties(response)!.ToJsonString(new JsonSerializerOptions { WriteIndented = true }) + "\n";

    private static JsonNode? SortProperties(JsonNode? node) => node switch
    {
        JsonObject properties =>
            new JsonObject(properties.OrderBy(m => m.Key, StringComparer.Ordinal).Select(m => KeyValuePair.Create(m.Key, SortProperties(m.Value)))),
        JsonArray items => new JsonArray([.. items.Select(SortProperties)]),
        _ => node?.DeepClone(),
    };
}
