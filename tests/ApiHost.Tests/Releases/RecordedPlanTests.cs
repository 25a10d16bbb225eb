using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Releases;

/// <summary>Compares the planner and the host scripts with those of releases (<c>tests/Stored/README.md</c>).</summary>
[Collection(ApiCollection.Name), Trait("Tier", "Slow")]
public sealed class RecordedPlanTests(ApiFixture fixture)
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

        """;

    private static readonly string Stored = Path.Combine(WorkingCopy.Root, "tests/Stored");

    private readonly Dictionary<string, string> _tenants = [];

    private static IEnumerable<string> Recordings =>
        Directory.GetFiles(Stored, RecordedPlan.FileName, SearchOption.AllDirectories).Order(StringComparer.Ordinal);

    [Fact]
    public async Task RecordRelease_SameRequests_DifferOnlyAsListed()
    {
        if (Environment.GetEnvironmentVariable("CAVRA_RECORD_FORMAT") is { } level)
            await RecordAsync(Path.Combine(Stored, level, RecordedPlan.FileName));
        var differences = new StringBuilder("# How today's plans differ from those of the latest release. See README.md.\n");

        foreach (var recorded in RecordedPlan.ReadAll(Recordings.Last()))
        {
            var lines = ListDifferences("", recorded.Reply, await PlanAsync(recorded.Input)).ToList();
            if (lines.Count > 0)
                differences.Append('\n').Append(recorded.Input).Append("\n  ").AppendJoin("\n  ", lines).Append('\n');
        }

        GeneratedDocument.CompareOrWrite("tests/Stored/plan-differences.txt", differences.ToString()).ShouldBeNull();
    }

    [Fact]
    public void ReleasedPlan_KeepsItsDigests_AndItsWorkersScriptsAreAllowed()
    {
        var plans = Recordings.SelectMany(RecordedPlan.ReadAll).ToList();

        plans.SelectMany(recorded => recorded.Scripts).ShouldNotBeEmpty();
        foreach (var recorded in plans)
        {
            recorded.Scripts.Except(recorded.ListAllowedScripts()).ShouldBeEmpty(recorded.Input.ToString());
            if (recorded.ReadPlan() is not { } plan)
                continue;
            var origin = new StepOrigin(plan.RunbookId, plan.RunbookVersion, plan.RunbookDigest, plan.EnvironmentProfile);
            plan.Steps.Select(step => (StepDigest.ComputeForStep(step, origin), StepDigest.ComputeForRollback(step, origin)))
                .ShouldBe(plan.Steps.Select(step => (step.Digest, step.RollbackDigest)), recorded.Input.ToString());
        }
    }

    private static IEnumerable<string> ListDifferences(string path, JsonNode? before, JsonNode? after) => (before, after) switch
    {
        _ when JsonNode.DeepEquals(before, after) => [],
        (JsonObject old, JsonObject current) => old.Concat(current).Select(property => property.Key).Distinct()
            .SelectMany(name => ListDifferences($"{path}.{name}", old[name], current[name])),
        (JsonArray and [JsonObject, ..] old, JsonArray current) when old.Count == current.Count =>
            old.SelectMany((item, index) => ListDifferences($"{path}[{index}]", item, current[index])),
        (JsonArray and [JsonObject, ..] old, JsonArray current) => [$"{path}: {old.Count} -> {current.Count} items"],
        _ when path.EndsWith("digest", StringComparison.Ordinal) => [path],
        _ => [$"{path}: {before?.ToJsonString() ?? "none"} -> {after?.ToJsonString() ?? "none"}"],
    };

    private async Task RecordAsync(string path)
    {
        var plans = new List<RecordedPlan>();
        foreach (var input in PlanInput.ListAll())
        {
            var plan = new RecordedPlan(input, await PlanAsync(input), []);
            plans.Add(plan with { Scripts = [.. plan.ListOwnScripts()] });
        }

        RecordedPlan.WriteAll(path, plans);
    }

    private async Task<JsonNode> PlanAsync(PlanInput input)
    {
        if (!_tenants.TryGetValue(input.Preset, out var tenant))
            tenant = _tenants[input.Preset] = await CreateTenantAsync(input.Preset);
        var grains = fixture.Host.Api.Services.GetRequiredService<IGrainFactory>();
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
        var tenant = new TestTenant(fixture.Host, "recorded-" + preset);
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
        await tenant.Approver.GetAsync("/api/v1/me");
        await tenant.Approver2.GetAsync("/api/v1/me");
        if (preset == "team")
            await tenant.AcceptPolicyAsync(ReleasedTeamPolicy);
        return tenant.Name;

        Task PutAsync(string path, object body) => TwoTeams.Expect(tenant.Admin.PutAsync("/api/v1/" + path, body));
    }
}
