using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Releases;

/// <summary>Plans the recorded requests, with the targets and policies that they were recorded with.</summary>
internal sealed class RecordedRequestPlanner(TestApiServer host)
{
    /// <summary>The policy that the recorded release wrote. An upgrade leaves it as it is.</summary>
    private const string ReleasedTeamPolicy = """
        preset: team
        settings:
          unknown_changes: one_approval
          privileged_previews: automatic
          read_grants: offer
          standing_approvals: offer
          root_logins: privileged
          read_grant_scope: ticket
          source_and_socat: one_approval
          runbook_failures: as_written
          pod_reads: grant
          replica_deletions: one_approval
          ended_pod_deletions: one_approval

        """;

    private readonly Dictionary<string, string> _tenants = [];

    public async Task<JsonNode> PlanAsync(PlanInput input)
    {
        if (!_tenants.TryGetValue(input.Preset, out var tenant))
            tenant = _tenants[input.Preset] = await CreateTenantAsync(input.Preset);
        var grains = host.Api.Services.GetRequiredService<IGrainFactory>();
        var request = input.ToRequest(tenant);
        var reply = request.Draft is null
            ? await grains.GetGrain<ISessionPlanner>(tenant).PlanSessionAsync(request)
            : await grains.GetGrain<IRunbookCatalog>(tenant).PlanSessionAsync(request);
        return new JsonObject
        {
            ["plan"] = JsonSerializer.SerializeToNode(reply.Plan, WireJson.Options),
            ["problems"] = string.Join(' ', reply.Problems.Select(problem => problem.Code)),
        };
    }

    private async Task<string> CreateTenantAsync(string preset)
    {
        var tenant = new TestTenant(host, "recorded-" + preset);
        foreach (var name in new[] { "cred-sudo", "cred-read", "cred-write", "cred-kube" })
        {
            var secret = ArtifactTestSession.CreateBinaryContent("not a secret"u8.ToArray());
            await TwoTeams.Expect(tenant.Admin.SendAsync(HttpMethod.Put, $"/api/v1/credentials/{name}?scope=prod", secret));
        }

        foreach (var name in new[] { "web-1", "web-2", "web-3", "lb-1" })
        {
            await PutAsync($"hosts/{name}", new
            {
                address = name + ".invalid",
                user = "deploy",
                environment = "prod",
                certificate = true,
                become_credential = name == "lb-1" ? "cred-sudo" : null,
                labels = new { role = name[..^2] },
                host_keys = new[] { TwoTeams.CreateHostKey(name) },
            });
        }

        await PutAsync("kube-clusters/demo", new { environment = "prod", server = "https://kube.invalid", credential = "cred-kube" });
        await PutAsync("databases/shop", new
        {
            environment = "prod",
            url = "postgresql://db.invalid/shop",
            read_credential = "cred-read",
            write_credential = "cred-write",
        });
        await tenant.RemoveTlsChoiceAsync("shop");
        await PutAsync("clouds/aws", new { environment = "prod", provider = "aws", read_credential = "cred-read", write_credential = "cred-write" });
        await tenant.Approver.GetAsync("/api/v1/me");
        await tenant.Approver2.GetAsync("/api/v1/me");
        if (preset == "team")
            await tenant.AcceptPolicyAsync(ReleasedTeamPolicy);
        return tenant.Name;

        Task PutAsync(string path, object body) => TwoTeams.Expect(tenant.Admin.PutAsync("/api/v1/" + path, body));
    }
}
