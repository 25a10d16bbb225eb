using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Grains.Sessions.SessionGiven;
using static Cavra.Actors.Grains.Sessions.SessionHost;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests worker frames delivered out of order, duplicated and up to a minute late (F03).</summary>
public class ExecutionSessionBusTests
{
    private const int Steps3 = 3;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(8)]
    [InlineData(13)]
    [InlineData(21)]
    [InlineData(34)]
    public async Task F03_FramesTwiceLateAndInAnyOrder_TheSameHistoryAsInOrder(int seed)
    {
        var inOrder = await Run(null);
        var shuffled = await Run(new Random(seed));

        shuffled.Select(Said).ShouldBe(inOrder.Select(Said));
        EventChain.FindFirstBreak(Demo, Number, shuffled).ShouldBeNull();
        shuffled[^1].EventType.ShouldBe(EventTypes.SessionCompleted);
    }

    private static string Said(StoredEvent stored) =>
        $"{stored.EventType} {stored.StepNumber} {(stored.EventType == EventTypes.StepOutput ? stored.Payload : "")}";

    private static async Task<IReadOnlyList<StoredEvent>> Run(Random? chance)
    {
        await using var host = await StartAsync();
        var command = await host.RunningAsync(Steps(Steps3, s => s with { TimeoutSeconds = 100_000 }));
        var old = new List<SessionFrame>();
        for (var step = 1; ; step++)
        {
            SessionFrame[] frames = [Started(command), Output(command, 1), Output(command, 2), Output(command, 3), Result(command, lastSeq: 3)];
            var waiting = frames.ToList();
            while (waiting.Count > 0)
            {
                var frame = chance is null ? waiting[0] : Pick(chance, waiting, old);
                if (chance is not null) host.Time.Advance(TimeSpan.FromMilliseconds(chance.Next(60_000)));
                var receipt = (await host.TellAsync(frame)).ShouldHaveSingleItem();
                // Resend frames that were not accepted, as a real worker does.
                if (receipt.Accepted) waiting.Remove(frame);
                else receipt.Code.ShouldBe("out_of_order");
            }

            old.AddRange(frames);
            if (step == Steps3) return host.Journal.Events(Number);
            command = await host.World.Next<CommandFrame>();
        }
    }

    // One in five picks is a duplicate of a frame accepted in an earlier step.
    private static SessionFrame Pick(Random chance, List<SessionFrame> waiting, List<SessionFrame> old) =>
        old.Count > 0 && chance.Next(5) == 0 ? old[chance.Next(old.Count)] : waiting[chance.Next(waiting.Count)];
}
