using System.Text.Json.Nodes;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes.Rollback;

/// <summary>Tests how a rollback treats changes that others made after the step, against a real API server.</summary>
[Trait("Tier", "Slow")]
public sealed class FieldConflictTests
{
    private const string Strategic = "application/strategic-merge-patch+json";
    private const string Release = """{"spec":{"replicas":3,"template":{"spec":{"containers":[{"name":"web","image":"web:2"}]}}}}""";

    [RealKubernetesTheory]
    [InlineData("""{"spec":{"replicas":2}}""", "\"replicas\":2")]
    [InlineData("""{"metadata":{"annotations":{"scanned":"today"}}}""", "\"scanned\":\"today\"")]
    [InlineData("""{"spec":{"template":{"spec":{"containers":[{"name":"web","env":[{"name":"A","value":"theirs"}]}]}}}}""", "theirs")]
    [InlineData("""{"spec":{"template":{"spec":{"containers":[{"name":"sidecar","image":"proxy:1"}]}}}}""", "proxy:1")]
    public async Task Rollback_RevertedOrUnrelatedField_IsNoConflict(string theirs, string kept)
    {
        using var step = await RollbackTestStep.CreateAsync();
        await step.ChangeAsync("PATCH", step.Web, Release, Strategic);
        await SendAsOtherAsync(step, step.Web + "?fieldManager=other", theirs, Strategic);

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        var web = (await step.ReadAsync(step.Web))!;
        web.ShouldContain("web:1");
        web.ShouldContain("\"replicas\":2");
        web.ShouldContain(kept);
    }

    [RealKubernetesFact]
    public async Task Rollback_RemovedListItem_ReturnsToItsPosition()
    {
        using var step = await RollbackTestStep.CreateAsync();
        await step.Cluster.PatchAsync(step.Web, SetVariables("A", "B", "C"));
        await step.ChangeAsync("PATCH", step.Web, SetVariables("A", "C"));
        await step.Cluster.PatchAsync(step.Web, SetVariables("Z", "A", "C"));

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        (await step.ReadAsync(step.Web))!.ShouldContain("""[{"name":"Z"},{"name":"A"},{"name":"B"},{"name":"C"}]""");

        static string SetVariables(params string[] names) =>
            """{"spec":{"template":{"spec":{"containers":[{"name":"web","image":"web:1","env":["""
            + string.Join(',', names.Select(name => $$"""{"name":"{{name}}"}""")) + "]}]}}}}";
    }

    [RealKubernetesFact]
    public async Task RestoreAnyway_OverwritesOnlyTheConflictThatWasShown()
    {
        using var step = await RollbackTestStep.CreateAsync();
        await step.ChangeAsync("PATCH", step.Web, Release, Strategic);
        await step.ChangeAsync("PATCH", step.Web, """{"spec":{"replicas":4,"minReadySeconds":5}}""");
        await step.Cluster.PatchAsync(step.Web, """{"metadata":{"labels":{"owner":"olga"}},"spec":{"replicas":8}}""");
        (await step.RollBackAsync()).ShouldNotBeNull();
        (await step.ReadAsync(step.Web, "spec", "template"))!.ShouldContain("web:1");
        (await step.ReadAsync(step.Web, "spec", "minReadySeconds")).ShouldBeNull();
        step.Output.ShouldContain($"makes this change:\n  spec:\n-   replicas: 8\n+   replicas: 2\nThis is conflict {step.ConflictId}.");

        await step.Cluster.PatchAsync(step.Web, """{"spec":{"replicas":9}}""");
        (await step.RollBackAsync(step.ConflictId)).ShouldNotBeNull();
        (await step.ReadAsync(step.Web, "spec", "replicas")).ShouldBe("9");

        (await step.RollBackAsync(step.ConflictId)).ShouldBeNull(step.Output);
        (await step.ReadAsync(step.Web, "spec", "replicas")).ShouldBe("2");
        (await step.ReadAsync(step.Web, "metadata", "labels", "owner")).ShouldBe("\"olga\"");
        step.Saved.ShouldBeEmpty();
    }

    [RealKubernetesTheory]
    [InlineData("POST", null)]
    [InlineData("PATCH", """{"mode":"old"}""")]
    [InlineData("DELETE", """{"mode":"old"}""")]
    public async Task RestoreAnyway_CreatedDeletedOrReplacedByOthers_RestoresOriginalState(string method, string? data)
    {
        using var step = await RollbackTestStep.CreateAsync();
        var app = step.ConfigMaps + "/app";
        if (method == "POST") await step.Cluster.SendAsync(HttpMethod.Delete, app);
        await step.ChangeAsync(
            method, method == "POST" ? step.ConfigMaps : app, method == "DELETE" ? null : """{"metadata":{"name":"app"},"data":{"mode":"new"}}""");
        await step.Cluster.SendAsync(HttpMethod.Delete, app);
        if (method != "PATCH") await step.Cluster.CreateAsync(step.ConfigMaps, """{"metadata":{"name":"app"},"data":{"theirs":"1"}}""");
        (await step.RollBackAsync()).ShouldNotBeNull();

        (await step.RollBackAsync(step.ConflictId)).ShouldBeNull(step.Output);

        (await step.ExistsAsync(app) ? await step.ReadAsync(app, "data") : null).ShouldBe(data);
    }

    [RealKubernetesFact]
    public async Task Rollback_CreatedObjectAnnotatedByController_DeletesIt()
    {
        using var step = await RollbackTestStep.CreateAsync();
        await step.ChangeAsync("POST", step.ConfigMaps, """{"metadata":{"name":"new"}}""");
        await step.Cluster.PatchAsync(step.ConfigMaps + "/new", """{"metadata":{"annotations":{"scanned":"today"}}}""");

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        (await step.ExistsAsync(step.ConfigMaps + "/new")).ShouldBeFalse();
    }

    [RealKubernetesTheory]
    [InlineData("DELETE", null)]
    [InlineData("PATCH", """{"data":{"mode":"patched"}}""")]
    public async Task Rollback_AppliedObject_KeepsEveryFieldManager(string method, string? body)
    {
        using var step = await RollbackTestStep.CreateAsync();
        var chart = step.ConfigMaps + "/chart";
        (await ApplyAsync("gitops", "mode", "one")).ShouldBe(201);
        if (method == "DELETE") await ApplyAsync("other", "extra", "one");
        await step.ChangeAsync(method, chart, body);
        if (method == "PATCH") await ApplyAsync("other", "extra", "one");

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        (await step.ReadAsync(chart, "metadata", "managedFields"))!.ShouldNotContain("cavra");
        (await ApplyAsync("gitops", "extra", "two")).ShouldBe(409, "the other manager still owns its field");
        (await ApplyAsync("other", "mode", "two")).ShouldBe(409, "the first manager owns its field again");
        (await ApplyAsync("gitops", "mode", "two")).ShouldBe(200);

        Task<int> ApplyAsync(string manager, string key, string value) => SendAsOtherAsync(step, $"{chart}?fieldManager={manager}",
            $$$"""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"chart"},"data":{"{{{key}}}":"{{{value}}}"}}""", "application/apply-patch+yaml");
    }

    private static async Task<int> SendAsOtherAsync(RollbackTestStep step, string path, string json, string contentType) =>
        (await step.Client.SendAsync(KubernetesRequest.Create(HttpMethod.Patch, path, JsonNode.Parse(json), contentType), default)).StatusCode;
}
