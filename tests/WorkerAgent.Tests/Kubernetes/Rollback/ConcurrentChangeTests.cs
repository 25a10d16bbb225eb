using Cavra.Actors.Kubernetes;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes.Rollback;

/// <summary>Tests changes that another client makes between the worker's read of an object and the step's write, against a real API server.</summary>
[Trait("Tier", "Slow")]
public sealed class ConcurrentChangeTests
{
    private const string Protobuf = "application/vnd.kubernetes.protobuf";
    private const string Apply = "application/apply-patch+yaml";
    private const string NewMode = """{"data":{"mode":"new"}}""";
    private const string TheirMode = """{"data":{"mode":"theirs"}}""";
    private const string NewApp = """{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"app"},"data":{"mode":"new"}}""";

    // NewApp in Protobuf. Like client-go, it includes the empty resourceVersion. Each character is one byte.
    private const string NewAppProtobuf =
        "k8s\0\n\u000f\n\u0002v1\u0012\tConfigMap\u0012\u0016\n\u0007\n\u0003app2\0\u0012\u000b\n\u0004mode\u0012\u0003new\u001a\0\"\0";

    [RealKubernetesTheory]
    [InlineData("PATCH", "", "application/merge-patch+json", NewMode)]
    [InlineData("PATCH", "", "application/strategic-merge-patch+json", NewMode)]
    [InlineData("PATCH", "", "application/json-patch+json", """[{"op":"replace","path":"/data/mode","value":"new"}]""")]
    [InlineData("PATCH", "?fieldManager=test&force=true", Apply, NewApp)]
    [InlineData("PUT", "", "application/json", NewApp)]
    [InlineData("PUT", "", Protobuf, NewAppProtobuf)]
    [InlineData("DELETE", "", "application/json", "")]
    [InlineData("DELETE", "", "application/json", """{"propagationPolicy":"Background"}""")]
    public async Task Rollback_ChangedBeforeWrite_RestoresOtherClientsValue(string method, string query, string contentType, string body)
    {
        using var step = await RollbackTestStep.CreateAsync();
        var app = step.ConfigMaps + "/app";
        RunDuringFirstSave(step, () => step.Cluster.PatchAsync(app, TheirMode));

        var response = await step.SendAsync(CreateRequest(method, app + query, contentType, body));

        response.IsSuccess.ShouldBeTrue(response.GetErrorMessage());
        if (method != "DELETE") (await step.ReadAsync(app, "data", "mode")).ShouldBe("\"new\"");
        step.Saved.Count.ShouldBe(1);
        (await step.RollBackAsync()).ShouldBeNull(step.Output);
        (await step.ReadAsync(app, "data", "mode")).ShouldBe("\"theirs\"");
    }

    [RealKubernetesTheory]
    [InlineData("", """{"spec":{"replicas":9}}""", "9", 2)]
    [InlineData("/status", """{"status":{"replicas":1}}""", "2", 1)]
    public async Task Scale_ChangedBeforeWrite_SavesAgainUnlessOnlyStatusChanged(string subresource, string patch, string restored, int saves)
    {
        using var step = await RollbackTestStep.CreateAsync();
        RunDuringFirstSave(step, () => step.Cluster.PatchAsync(step.Web + subresource, patch));

        await step.ChangeAsync("PATCH", step.Web + "/scale", """{"spec":{"replicas":3}}""");

        step.Saved.Keys.ShouldBe([SavedObject.GetPosition(1, saves)]);
        (await step.RollBackAsync()).ShouldBeNull(step.Output);
        (await step.ReadAsync(step.Web, "spec", "replicas")).ShouldBe(restored);
    }

    [RealKubernetesFact]
    public async Task Change_ObjectKeepsChanging_IsRefused()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var (app, count) = (step.ConfigMaps + "/app", 0);
        step.BeforeServerRequest = request =>
            request.Action == SavedObjectAction.Save ? step.Cluster.PatchAsync(app, $$$"""{"data":{"count":"{{{++count}}}"}}""") : Task.CompletedTask;

        var error = await Should.ThrowAsync<KubernetesRefusalException>(() => step.SendAsync("PATCH", app, NewMode));

        (error.StatusCode, count).ShouldBe((409, ObjectSavingInterceptor.MaxSaves));
        (await step.ReadAsync(app, "data", "mode")).ShouldBe("\"old\"");
        step.Saved.ShouldBeEmpty();
    }

    [RealKubernetesFact]
    public async Task Change_StepHasOwnPrecondition_ReturnsConflict()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var app = step.ConfigMaps + "/app";
        var version = await step.ReadAsync(app, "metadata", "resourceVersion");
        RunDuringFirstSave(step, () => step.Cluster.PatchAsync(app, TheirMode));

        (await step.SendAsync("PUT", app, $$$"""{"metadata":{"name":"app","resourceVersion":{{{version}}} }}""")).StatusCode.ShouldBe(409);
        (await step.SendAsync("DELETE", $"{app}?resourceVersion={version!.Trim('"')}")).StatusCode.ShouldBe(409);

        (await step.ReadAsync(app, "data", "mode")).ShouldBe("\"theirs\"");
        step.Saved.ShouldBeEmpty();
    }

    [RealKubernetesFact]
    public async Task Rollback_CreatedByOtherClientBeforeApply_DoesNotDeleteObject()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var app = step.ConfigMaps + "/app";
        await step.Cluster.SendAsync(HttpMethod.Delete, app);
        RunDuringFirstSave(step, () => step.Cluster.CreateAsync(step.ConfigMaps, """{"metadata":{"name":"app"},"data":{"owner":"olga"}}"""));
        await step.ChangeAsync("PATCH", app + "?fieldManager=test", NewApp, Apply);

        (await step.RollBackAsync()).ShouldNotBeNull().ShouldContain("cannot tell who changed the object");

        (await step.ReadAsync(app, "data", "owner")).ShouldBe("\"olga\"");
    }

    [RealKubernetesFact]
    public async Task Rollback_DeletedByOtherClientBeforeApply_DeletesObjectAgain()
    {
        using var step = await RollbackTestStep.CreateAsync();
        var app = step.ConfigMaps + "/app";
        RunDuringFirstSave(step, () => step.Cluster.SendAsync(HttpMethod.Delete, app));
        await step.ChangeAsync("PATCH", app + "?fieldManager=test&force=true", NewApp, Apply);

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        (await step.ExistsAsync(app)).ShouldBeFalse();
    }

    [RealKubernetesFact]
    public async Task Rollback_ChangedBeforeYamlRequest_KeepsOtherClientsField()
    {
        using var step = await RollbackTestStep.CreateAsync();
        RunDuringFirstSave(step, () => step.Cluster.PatchAsync(step.Web, """{"spec":{"minReadySeconds":5}}"""));
        const string yaml = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {replicas: 3}\n";
        (await step.SendAsync(CreateRequest("PATCH", step.Web + "?fieldManager=test&force=true", Apply, yaml))).StatusCode.ShouldBe(200);

        (await step.RollBackAsync()).ShouldBeNull(step.Output);

        (await step.ReadAsync(step.Web, "spec", "replicas")).ShouldBe("2");
        (await step.ReadAsync(step.Web, "spec", "minReadySeconds")).ShouldBe("5");
    }

    private static KubernetesRequest CreateRequest(string method, string path, string contentType, string body) =>
        new(KubernetesRequestParser.Parse(method, path), contentType, Encoding.Latin1.GetBytes(body));

    private static void RunDuringFirstSave(RollbackTestStep step, Func<Task> change) => step.BeforeServerRequest = _ =>
    {
        step.BeforeServerRequest = _ => Task.CompletedTask;
        return change();
    };
}
