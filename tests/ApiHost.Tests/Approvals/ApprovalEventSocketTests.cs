using System.Diagnostics;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>Tests that an approval's state reaches the WebSocket within two seconds (specification section 10).</summary>
[Collection(ApiCollection.Name)]
public sealed class ApprovalEventSocketTests(ApiFixture fixture)
{
    [Fact]
    public async Task Approve_OpenEventSocket_ReceivesResolutionWithinTwoSeconds()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-gated");
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        using var socket = await EventSocketClient.ConnectAsync(fixture.Host, id, tenant.Viewer.Token);
        await WaitForEventAsync(socket, "approval.notified");
        var clock = Stopwatch.StartNew();
        (await tenant.Approver.PostAsync($"/api/v1/executions/{id}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        var resolved = await WaitForEventAsync(socket, "approval.resolved");
        clock.Elapsed.ShouldBeLessThan(TimeSpan.FromSeconds(2));
        resolved.GetProperty("payload").GetProperty("approved").GetBoolean().ShouldBeTrue();
        resolved.GetProperty("payload").GetProperty("automatic").GetBoolean().ShouldBeFalse();
        resolved.GetProperty("meta").GetProperty("actor").GetString().ShouldBe("anna");
    }

    private static async Task<JsonElement> WaitForEventAsync(EventSocketClient socket, string name)
    {
        while (await socket.ReadNextEventAsync() is { } item)
            if (item.GetProperty("event").GetString() == name) return item;
        throw new InvalidOperationException($"the socket closed before {name}");
    }
}
