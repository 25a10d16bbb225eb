using Cavra.Actors.Kubernetes;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes.Rollback;

/// <summary>Tests saving and restoring objects against a real API server.</summary>
[Trait("Tier", "Slow")]
public sealed class AutomaticRollbackTests
{
    private const string NewMode = """{"data":{"mode":"new"}}""";
    private const string NewImage = """{"spec":{"template":{"spec":{"containers":[{"name":"web","image":"web:2","env":[{"name":"A","value":"1"}]}]}}}}""";

    [RealKubernetesFact]
    public async Task Rollback_EveryKindOfChange_RestoresInReverseOrder()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var spec = await step.ReadAsync(step.Web, "spec");
        await step.ChangeAsync("PATCH", step.Web, NewImage, "application/strategic-merge-patch+json");
        await step.ChangeAsync("PATCH", step.Web, """{"spec":{"template":{"metadata":{"annotations":{"restartedAt":"now"}}}}}""");
        await step.ChangeAsync("PATCH", step.Web + "/scale", """{"spec":{"replicas":0}}""");
        await step.ChangeAsync("PUT", step.ConfigMaps + "/app", """{"metadata":{"name":"app"},"data":{"added":"1"}}""");
        await step.ChangeAsync("DELETE", step.ConfigMaps + "/app");
        await step.ChangeAsync("POST", step.ConfigMaps, """{"metadata":{"name":"app"},"data":{"mode":"replaced"}}""");
        await step.ChangeAsync("POST", step.ConfigMaps, """{"metadata":{"generateName":"extra-"}}""");
        await step.ChangeAsync("PATCH", step.ConfigMaps + "/applied?fieldManager=test",
            """{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"applied"}}""", "application/apply-patch+yaml");

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        step.Output.Split('\n')[..^1].Select(line => line.Split(' ')[0])
            .ShouldBe(["deleted", "deleted", "deleted", "recreated", "restored", "restored", "restored", "restored"]);
        (await step.ReadAsync(step.Web, "spec")).ShouldBe(spec);
        (await step.ReadAsync(step.ConfigMaps + "/app", "data")).ShouldBe("""{"mode":"old"}""");
        (await step.ReadAsync(step.ConfigMaps + "/app", "metadata", "labels")).ShouldBe("""{"set":"a"}""");
        (await step.Cluster.GetAsync(step.ConfigMaps))["items"]!.AsArray().Count.ShouldBe(1);
        step.Saved.ShouldBeEmpty();
    }

    [RealKubernetesTheory]
    [InlineData("PATCH", "/app", NewMode)]
    [InlineData("DELETE", "/app", null)]
    [InlineData("POST", "", """{"metadata":{"name":"new"}}""")]
    public async Task Rollback_InterruptedAfterWrite_RetryChangesNothing(string method, string path, string? body)
    {
        using var step = await RollbackTestStep.CreateAsync();
        await step.ChangeAsync(method, step.ConfigMaps + path, body);
        step.BeforeServerRequest = request => request.Action == SavedObjectAction.Remove ? RollbackTestStep.ThrowRefusalAsync() : Task.CompletedTask;
        (await step.RollBackAsync()).ShouldMention("saved objects ... the server refused");
        var restored = await step.ReadAsync(step.ConfigMaps, "items");
        step.BeforeServerRequest = _ => Task.CompletedTask;

        (await step.RollBackAsync()).ShouldBeNull();

        step.Output.ShouldContain("is already in its original state");
        (await step.ReadAsync(step.ConfigMaps, "items")).ShouldBe(restored);
    }

    [RealKubernetesTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rollback_WorkerDiedBeforeResponse_UsesRecordWrittenBeforeRequest(bool wasApplied)
    {
        using var step = await RollbackTestStep.CreateAsync();
        const string scale = """{"spec":{"replicas":7}}""";
        step.BeforeServerRequest = request =>
        {
            step.Saved[request.Position] = request.Content;
            throw new IOException("the worker dies");
        };
        await Should.ThrowAsync<IOException>(() => step.SendAsync("PATCH", step.Web + "/scale", scale));
        (await step.ReadAsync(step.Web, "spec", "replicas")).ShouldBe("2", "the object is saved before the request is sent");
        if (wasApplied) await step.Cluster.PatchAsync(step.Web + "/scale", scale);
        step.BeforeServerRequest = _ => Task.CompletedTask;

        (await step.RollBackAsync()).ShouldBeNull();

        (await step.ReadAsync(step.Web, "spec", "replicas")).ShouldBe("2");
    }

    [RealKubernetesFact]
    public async Task Rollback_WorkerDiedWhileNameWasGenerated_AsksOperatorOnce()
    {
        using var step = await RollbackTestStep.CreateAsync();
        step.BeforeServerRequest = _ => step.Saved.Count == 0 ? Task.CompletedTask : RollbackTestStep.ThrowRefusalAsync();
        await step.ChangeAsync("POST", step.ConfigMaps, """{"metadata":{"generateName":"extra-"}}""");
        step.BeforeServerRequest = _ => Task.CompletedTask;

        (await step.RollBackAsync()).ShouldNotBeNull().ShouldContain("with a name that starts with 'extra-'");
        (await step.RollBackAsync()).ShouldBeNull();
    }

    [RealKubernetesFact]
    public async Task Change_ServerRefusesToSave_IsNotSent()
    {
        using var step = await RollbackTestStep.CreateAsync();
        step.BeforeServerRequest = _ => RollbackTestStep.ThrowRefusalAsync();

        var error = await Should.ThrowAsync<KubernetesRefusalException>(() => step.SendAsync("DELETE", step.ConfigMaps + "/app"));

        error.Message.ShouldMention("not changed ... 'rollback: auto' ... the server refused");
        (await step.ExistsAsync(step.ConfigMaps + "/app")).ShouldBeTrue();
    }

    [RealKubernetesFact]
    public async Task Change_RejectedOrWithoutEffect_SavesNothing()
    {
        using var step = await RollbackTestStep.CreateAsync();

        (await step.SendAsync("POST", step.ConfigMaps, """{"metadata":{"name":"app"}}""")).StatusCode.ShouldBe(409);
        (await step.SendAsync("PATCH", step.Web, """{"spec":{"replicas":-1}}""")).GetErrorMessage().ShouldContain("must be greater than or equal to 0");
        (await step.SendAsync("DELETE", step.ConfigMaps + "/missing")).StatusCode.ShouldBe(404);
        (await step.SendAsync("DELETE", step.ConfigMaps + "/app", """{"preconditions":{"uid":"other"}}""")).StatusCode.ShouldBe(409);
        await step.ChangeAsync("PATCH", step.ConfigMaps + "/app", """{"data":{"mode":"old"}}""");

        step.Saved.ShouldBeEmpty();
    }

    [RealKubernetesFact]
    public async Task Rollback_ChangedBySomebodyElse_ShowsDifferenceAndRestoresOtherObjects()
    {
        using var step = await RollbackTestStep.CreateAsync();
        await step.ChangeAsync("PATCH", step.ConfigMaps + "/app", NewMode);
        await step.ChangeAsync("PATCH", step.Web + "/scale", """{"spec":{"replicas":5}}""");
        await step.Cluster.PatchAsync(step.Web, """{"spec":{"replicas":8}}""");

        (await step.RollBackAsync()).ShouldMention($"deployments.apps/web ... {step.Namespace} ... not restored ... changed");

        step.Output.ShouldMatch(@"(?s)Restoring it anyway makes this change:.*- +replicas: 8\n\+ +replicas: 2");
        (await step.ReadAsync(step.Web, "spec", "replicas")).ShouldBe("8");
        (await step.ReadAsync(step.ConfigMaps + "/app", "data", "mode")).ShouldBe("\"old\"");
        await step.Cluster.PatchAsync(step.Web, """{"spec":{"replicas":5}}""");
        (await step.RollBackAsync()).ShouldBeNull();
        (await step.ReadAsync(step.Web, "spec", "replicas")).ShouldBe("2");
    }

    [RealKubernetesFact]
    public async Task Rollback_OperatorRevertedSeveralChangesByHand_Succeeds()
    {
        using var step = await RollbackTestStep.CreateAsync();
        await step.ChangeAsync("PATCH", step.Web, """{"spec":{"replicas":3}}""");
        await step.ChangeAsync("PATCH", step.Web, """{"spec":{"replicas":4}}""");
        await step.Cluster.PatchAsync(step.Web, """{"spec":{"replicas":9,"minReadySeconds":5}}""");
        (await step.RollBackAsync()).ShouldNotBeNull();
        await step.Cluster.PatchAsync(step.Web, """{"spec":{"replicas":2}}""");

        (await step.RollBackAsync()).ShouldBeNull();

        (await step.ReadAsync(step.Web, "spec", "minReadySeconds")).ShouldBe("5");
        step.Saved.ShouldBeEmpty();
    }

    [RealKubernetesTheory]
    [InlineData("POST", "another user or process changed it")]
    [InlineData("PATCH", "another user or process deleted it")]
    [InlineData("DELETE", "another user or process recreated it")]
    public async Task Rollback_CreatedOrDeletedObjectTouchedBySomebodyElse_LeavesItAlone(string method, string reason)
    {
        using var step = await RollbackTestStep.CreateAsync();
        var app = step.ConfigMaps + "/app";
        if (method == "POST") await step.Cluster.SendAsync(HttpMethod.Delete, app);
        await step.ChangeAsync(method, method == "POST" ? step.ConfigMaps : app, method == "DELETE" ? null : """{"metadata":{"name":"app"},"data":{"mode":"new"}}""");
        await step.Cluster.SendAsync(HttpMethod.Delete, app);
        if (method != "PATCH") await step.Cluster.CreateAsync(step.ConfigMaps, """{"metadata":{"name":"app"},"data":{"mode":"theirs"}}""");
        var theirs = await step.ReadAsync(step.ConfigMaps, "items");

        (await step.RollBackAsync()).ShouldNotBeNull().ShouldContain(reason);

        (await step.ReadAsync(step.ConfigMaps, "items")).ShouldBe(theirs);
    }

    [RealKubernetesFact]
    public async Task Rollback_SecretConflict_MasksValues()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var secrets = $"/api/v1/namespaces/{step.Namespace}/secrets";
        await step.Cluster.CreateAsync(secrets, """{"metadata":{"name":"db"},"stringData":{"password":"first-value"}}""");
        await step.ChangeAsync("PATCH", secrets + "/db", """{"stringData":{"password":"second-value"}}""");
        await step.Cluster.PatchAsync(secrets + "/db", """{"stringData":{"password":"third-value"}}""");

        (await step.RollBackAsync()).ShouldNotBeNull();

        step.Output.ShouldContain("password");
        foreach (var value in (string[])["first-value", "second-value", "third-value"])
            step.Output.ShouldNotContain(Convert.ToBase64String(Encoding.UTF8.GetBytes(value)));
    }

    [RealKubernetesTheory]
    [InlineData(NewImage, true)]
    [InlineData("""{"spec":{"replicas":4}}""", false)]
    public async Task Rollback_ControlPlaneChangedObject_ConflictsOnlyOnSameField(string change, bool isRestored)
    {
        using var step = await RollbackTestStep.CreateAsync();
        await step.ChangeAsync("PATCH", step.Web, change);
        await step.Cluster.PatchAsync(step.Web + "/status", """{"status":{"replicas":1}}""");
        await step.Cluster.PatchAsync(step.Web, """{"metadata":{"annotations":{"deployment.kubernetes.io/revision":"2"}}}""");
        await step.Cluster.PatchAsync(step.Web + "/scale?fieldManager=kube-controller-manager", """{"spec":{"replicas":6}}""");

        (await step.RollBackAsync() is null).ShouldBe(isRestored, step.Output);

        (await step.ReadAsync(step.Web, "spec", "template"))!.ShouldContain("web:1");
        (await step.ReadAsync(step.Web, "spec", "replicas")).ShouldBe("6");
    }

    [RealKubernetesFact]
    public async Task Rollback_CordonedAndTaintedNode_KeepsSystemTaints()
    {
        using var step = await RollbackTestStep.CreateAsync();
        const string own = """{"key":"maintenance","effect":"NoSchedule"}""", system = """{"key":"node.kubernetes.io/unschedulable","effect":"NoSchedule"}""";
        var node = "/api/v1/nodes/" + step.Namespace;
        await step.Cluster.CreateAsync("/api/v1/nodes", $$$"""{"metadata":{"name":"{{{step.Namespace}}}"}}""");
        await step.ChangeAsync("PATCH", node, $$$"""{"spec":{"unschedulable":true,"taints":[{{{own}}}]}}""");
        await step.Cluster.PatchAsync(node, $$$"""{"spec":{"taints":[{{{own}}},{{{system}}}]}}""");

        (await step.RollBackAsync()).ShouldBeNull();

        (await step.ReadAsync(node, "spec")).ShouldBe($$"""{"taints":[{{system}}]}""");
        await step.Cluster.SendAsync(HttpMethod.Delete, node);
    }

    [RealKubernetesFact]
    public async Task Rollback_ServerSideAppliedObject_NextApplyHasNoConflict()
    {
        using var step = await RollbackTestStep.CreateAsync();
        Task ApplyAsync(string mode) => step.ChangeAsync("PATCH", step.ConfigMaps + "/chart?fieldManager=helm",
            $$$"""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"chart"},"data":{"mode":"{{{mode}}}"}}""", "application/apply-patch+yaml");
        await ApplyAsync("one");
        step.Saved.Clear();
        await ApplyAsync("two");

        (await step.RollBackAsync()).ShouldBeNull();

        (await step.ReadAsync(step.ConfigMaps + "/chart", "data", "mode")).ShouldBe("\"one\"");
        await ApplyAsync("three");
    }

    [RealKubernetesFact]
    public async Task DeleteCollection_ObjectCreatedMeanwhile_DeletesOnlySavedObjects()
    {
        using var step = await RollbackTestStep.CreateAsync();
        await step.Cluster.CreateAsync(step.ConfigMaps, """{"metadata":{"name":"second","labels":{"set":"a"}}}""");
        await step.Cluster.CreateAsync(step.ConfigMaps, """{"metadata":{"name":"other"}}""");
        step.BeforeServerRequest = _ => step.Cluster.SendAsync(HttpMethod.Post, step.ConfigMaps, """{"metadata":{"name":"late","labels":{"set":"a"}}}""");
        await step.ChangeAsync("DELETE", step.ConfigMaps + "?labelSelector=set%3Da");
        step.BeforeServerRequest = _ => Task.CompletedTask;
        (await ListNamesAsync()).ShouldBe(["late", "other"]);

        (await step.RollBackAsync()).ShouldBeNull();

        (await ListNamesAsync()).ShouldBe(["app", "late", "other", "second"]);

        async Task<string[]> ListNamesAsync() =>
            [.. (await step.Cluster.GetAsync(step.ConfigMaps))["items"]!.AsArray().Select(item => (string)item!["metadata"]!["name"]!)];
    }

    [RealKubernetesFact]
    public async Task Rollback_DeletedOwnerAndDependent_UpdatesOwnerReference()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var uid = await step.ReadAsync(step.Web, "metadata", "uid");
        await step.Cluster.PatchAsync(step.ConfigMaps + "/app",
            $$$"""{"metadata":{"ownerReferences":[{"apiVersion":"apps/v1","kind":"Deployment","name":"web","uid":{{{uid}}} }]}}""");
        await step.ChangeAsync("DELETE", step.ConfigMaps + "/app");
        await step.ChangeAsync("DELETE", step.Web);

        (await step.RollBackAsync()).ShouldBeNull();

        (await step.ReadAsync(step.ConfigMaps + "/app", "metadata", "ownerReferences"))!.ShouldContain((await step.ReadAsync(step.Web, "metadata", "uid"))!);
    }

    [RealKubernetesFact]
    public async Task Change_MakesObjectImmutable_IsRefused()
    {
        using var step = await RollbackTestStep.CreateAsync();

        (await Should.ThrowAsync<KubernetesRefusalException>(() => step.SendAsync("PATCH", step.ConfigMaps + "/app", """{"immutable":true}""")))
            .Message.ShouldContain("after it is made immutable");

        (await step.ReadAsync(step.ConfigMaps + "/app", "immutable")).ShouldBeNull();
    }

    [Theory]
    [InlineData("GET", "/api/v1/namespaces/a/pods/p/exec")]
    [InlineData("POST", "/api/v1/namespaces/a/pods/p/portforward")]
    [InlineData("POST", "/api/v1/namespaces/a/pods/p/eviction")]
    [InlineData("PATCH", "/api/v1/namespaces/a/pods/p/ephemeralcontainers")]
    [InlineData("POST", "/api/v1/namespaces/a/serviceaccounts/s/token")]
    [InlineData("PUT", "/api/v1/namespaces/a/finalize")]
    [InlineData("DELETE", "/api/v1/namespaces/a/pods")]
    [InlineData("DELETE", "/apis/batch/v1/namespaces/a/jobs")]
    [InlineData("PUT", "/debug/flags/v")]
    public void CheckRequest_IrreversibleRequest_IsRefused(string method, string path) =>
        Should.Throw<KubernetesRefusalException>(() => ReversibilityRules.CheckRequest(KubernetesRequestParser.Parse(method, path)))
            .Message.ShouldContain("'irreversible: true'");
}
