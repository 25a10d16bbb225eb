using static Cavra.Actors.Client.Tests.ScriptedServer;

namespace Cavra.Actors.Client.Tests;

public sealed class EventStreamTests
{
    [Fact]
    public async Task WatchRun_DisconnectsRepeatsAndGaps_YieldsEachEventOnceInOrder()
    {
        await using var server = await StartAsync(SendEvents(1001, 4, 5), Respond("", 502), SendEvents(1001, 5, 6, 8), SendEvents(1000, 7, 8, 9));
        var outages = 0;

        var events = await server.Client.Executions[1].WatchAsync(new() { LastEventId = 3, OnConnectionLost = () => outages++ }).ToListAsync();

        events.Select(item => item.EventId).ShouldBe([4, 5, 6, 7, 8, 9]);
        server.Requests.Select(request => request.Headers["last_event_id"]).ShouldBe(["3", "5", "5", "6"]);
        outages.ShouldBe(1);
    }

    [Fact]
    public async Task WatchRun_StartedAfterFinalEvent_Ends()
    {
        await using var server = await StartAsync(SendEvents(1000));

        (await server.Client.Executions[1].WatchAsync(new() { LastEventId = 9 }).ToListAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(4401, EventStreamFailure.Unauthorized, 1)]
    [InlineData(4404, EventStreamFailure.NotFound, 1)]
    [InlineData(4400, EventStreamFailure.Rejected, 1)]
    [InlineData(1001, EventStreamFailure.Unreachable, 61)]
    public async Task WatchRun_ServerKeepsClosing_Fails(int closeCode, EventStreamFailure expected, int attempts)
    {
        await using var server = await StartAsync(SendEvents(closeCode));

        var error = await Should.ThrowAsync<EventStreamException>(server.Client.Executions[1].WatchAsync().ToListAsync().AsTask());

        (error.Failure, server.Requests.Count).ShouldBe((expected, attempts));
    }

    [Fact]
    public async Task WatchChanges_StreamEnds_ResumesFromLastId()
    {
        await using var server = await StartAsync(
            Respond("id: 41\ndata: {\"reset\":true,\"changes\":[]}\n\n"),
            Respond("", 503),
            Respond("id: 42\ndata: {\"reset\":false,\"changes\":[{\"type\":\"run\",\"id\":\"7\"}]}\n\n"));

        var notifications = await server.Client.Events.WatchAsync().Take(2).ToListAsync();

        notifications.Select(notification => notification.Reset).ShouldBe([true, false]);
        notifications[1].Changes.ShouldBe([("run", "7")]);
        server.Requests.Last().Line.ShouldBe("GET /api/v1/events?last_event_id=41");
    }
}
