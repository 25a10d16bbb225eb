using System.Diagnostics;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>Tests that an approval's state reaches the WebSocket within two seconds (specification section 10).</summary>
[Collection(ApiCollection.Name)]
public sealed class ApprovalOnTheSocketTests(ApiFixture fixture)
{
    [Fact]
    public async Task ApprovalState_IsOnTheSocket_WithinTwoSeconds()
    {
        var tenant = fixture.NewTenant();
        await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        var id = await tenant.Start("rb-gated");
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(id, "approval.notified");
        using var socket = await EventReader.Open(fixture.Host, id, tenant.Viewer.Token);
        await Until(socket, "approval.notified");
        var clock = Stopwatch.StartNew();
        (await tenant.Approver.Post($"/api/v1/executions/{id}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
        var resolved = await Until(socket, "approval.resolved");
        clock.Elapsed.ShouldBeLessThan(TimeSpan.FromSeconds(2));
        resolved.GetProperty("payload").GetProperty("approved").GetBoolean().ShouldBeTrue();
        resolved.GetProperty("payload").GetProperty("automatic").GetBoolean().ShouldBeFalse();
        resolved.GetProperty("meta").GetProperty("actor").GetString().ShouldBe("anna");
    }

    private static async Task<JsonElement> Until(EventReader socket, string name)
    {
        while (await socket.Next() is { } item)
            if (item.GetProperty("event").GetString() == name) return item;
        throw new InvalidOperationException($"the socket closed before {name}");
    }
}
