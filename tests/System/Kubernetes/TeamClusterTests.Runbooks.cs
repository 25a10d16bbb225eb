using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Kubernetes;

public sealed partial class TeamClusterTests
{
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(200));

    [RealKubernetesFact]
    public async Task Run_ReadsJustRun_AndTwoPreviewedChangesWithChecksNeedOneApproval()
    {
        fixture.SkipUnlessProdCanRun();
        var cluster = fixture.Cluster;
        var client = fixture.Client;
        var name = await cluster.CreateNamespaceAsync();
        foreach (var deployment in new[] { "web", "api" })
            await cluster.RunKubectlAsync(["create", "deployment", deployment, "--image=web:1", "--replicas=2", "--namespace", name]);
        await client.PutRunbookAsync("rb-scale", $$$"""
            runbook_id: rb-scale
            title: Scale
            cluster: prod-eu
            namespace: {{{name}}}
            steps:
              - {name: Find, id: find, command: [kubectl, get, deployment, web, -o, name], outputs: [{name: object}]}
              - {name: Scale web, command: [kubectl, scale, deployment, web, --replicas=3], preview: auto, rollback: auto}
              - {name: Scale api, command: [kubectl, scale, deployment, api, --replicas=4], preview: auto, irreversible: true}
              - {name: Check, command: [kubectl, get, deployments]}
              - {name: Check web, command: [echo, '{{steps.find.object}}']}
            """);

        var run = await client.StartSessionAsync("TEAM-1", "rb-scale", "prod-standard");

        var request = (await client.WaitForEventAsync(run, "approval.requested"))[^1];
        request["payload"]!["step_numbers"]!.ToJsonString().ShouldBe("[4,5,6,7]");
        (await GetReplicasAsync()).ShouldBe((2, 2));
        var listed = await fixture.RunCliAsync("approvals", $"{run}");
        listed.ShouldMatch(@"(?s)kubectl get deployments.*\+   replicas: 3.*\+   replicas: 4");
        await client.ApproveStepAsync(run, 4);
        var events = (await client.WaitForEndAsync(run)).ConvertAll(e => e["event"]!.ToString());
        (events[^1], events.Count(e => e == "approval.requested")).ShouldBe(("session.completed", 1));
        (await GetReplicasAsync()).ShouldBe((3, 4));

        var copy = await fixture.RunCliAsync("run", "rerun", $"{run}", "-o", "json");
        var repeated = await client.WaitForEventAsync(JsonNode.Parse(copy)!["session_id"]!.GetValue<long>(), "approval.requested");
        repeated[^1]["payload"]!["step_numbers"]!.ToJsonString().ShouldBe("[4,5,6,7]");

        async Task<(int, int)> GetReplicasAsync() => (await ReadReplicasAsync("web"), await ReadReplicasAsync("api"));

        async Task<int> ReadReplicasAsync(string deployment) =>
            (int)(await cluster.GetAsync($"/apis/apps/v1/namespaces/{name}/deployments/{deployment}"))["spec"]!["replicas"]!;
    }
}
