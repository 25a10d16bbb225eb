using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests when a worker can save and load the Kubernetes objects of a step with <c>rollback: auto</c>.</summary>
[Collection(ApiCollection.Name)]
public sealed class SavedObjectEndpointsTests(ApiFixture fixture)
{
    [Fact]
    public async Task SavedObject_AcrossRun_IsWritableOnlyDuringStepAndReadableOnlyDuringRollback()
    {
        var tenant = fixture.CreateTenant();
        await tenant.Admin.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-kube?scope=dev", ArtifactTestSession.CreateBinaryContent([.. "a-token-value"u8]));
        (await tenant.Admin.PutAsync("/api/v1/kube-clusters/shop", new { environment = "dev", server = "https://k8s.example", credential = "cred-kube" }))
            .Status.ShouldBeOneOf(200, 201);
        await tenant.SaveRunbookAsync(
            "rb-auto", "  - {name: Label, cluster: shop, command: [kubectl, label, cm/a, b=c], confidence_score: 0.99, rollback: auto}\n");
        await using var worker = await TestWorker.ConnectAsync(tenant.Host, "w-saves", tenant.Name);
        var run = await tenant.StartSessionAsync("rb-auto");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await using var other = await tenant.ConnectWorkerAsync();
        var (first, content) = (SavedObject.GetPosition(1, 1), "planted-object"u8.ToArray());

        (await SaveAsync(worker, first, content)).Status.ShouldBe(200);
        (await tenant.Host.QueryScalarAsync($"SELECT encode(content, 'escape') FROM saved_objects WHERE session_id = {run}")).ShouldNotContain("planted");
        (await SaveAsync(other, first, [1])).ShouldBeProblem(404, "not_found");
        (await SaveAsync(worker, SavedObject.GetPosition(2, 1), [1])).Code.ShouldBe("stale_assignment");
        (await SaveAsync(worker, first, new byte[SavedObject.MaxBytes + 1])).Code.ShouldBe("file_too_large");
        (await SaveAsync(worker, 0, [1])).ShouldHaveFieldError("position");
        (await worker.Http.GetAsync(GetPath(worker, long.MaxValue))).Code.ShouldBe("stale_assignment");

        await worker.SendStepStartedAsync(command);
        await worker.SendStepResultAsync(command, "failed", 1);
        await worker.ReceiveFrameAsync("session.command");

        (await SaveAsync(worker, first, [1])).Code.ShouldBe("stale_assignment");
        (await other.Http.GetAsync(GetPath(other, long.MaxValue))).ShouldBeProblem(404, "not_found");
        (await worker.Http.GetAsync(GetPath(worker, long.MaxValue)))["content"].GetBytesFromBase64().ShouldBe(content);
        (await worker.Http.DeleteAsync(GetPath(worker, first))).Status.ShouldBe(200);
        (await worker.Http.GetAsync(GetPath(worker, long.MaxValue))).Text.Trim().ShouldBe("{}");

        string GetPath(TestWorker caller, long position) => $"/api/v1/agent/{caller.Id}/sessions/{run}/saved-objects?step=1&position={position}";

        Task<TestApiResponse> SaveAsync(TestWorker caller, long position, byte[] bytes) =>
            caller.Http.SendAsync(HttpMethod.Put, GetPath(caller, position), ArtifactTestSession.CreateBinaryContent(bytes));
    }
}
