using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;
using static Cavra.Actors.Grains.Sessions.SessionTestHost;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>Tests worker frames delivered out of order, duplicated and up to a minute late (F03).</summary>
public class SessionGrainFrameDeliveryTests
{
    private const int StepCount = 3;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(8)]
    [InlineData(13)]
    [InlineData(21)]
    [InlineData(34)]
    public async Task F03_ReportFrames_DuplicatedLateAndReordered_ProducesSameHistory(int seed)
    {
        var inOrder = await RunSessionAsync(null);
        var shuffled = await RunSessionAsync(new Random(seed));

        shuffled.Select(DescribeEvent).ShouldBe(inOrder.Select(DescribeEvent));
        EventChain.FindFirstBreak(Demo, TestSessionId, shuffled).ShouldBeNull();
        shuffled[^1].EventType.ShouldBe(EventTypes.SessionCompleted);
    }

    private static string DescribeEvent(StoredEvent stored) =>
        $"{stored.EventType} {stored.StepNumber} {(stored.EventType == EventTypes.StepOutput ? stored.Payload : "")}";

    private static async Task<IReadOnlyList<StoredEvent>> RunSessionAsync(Random? random)
    {
        await using var host = await StartAsync();
        var command = await host.RunToFirstCommandAsync(Steps(StepCount, s => s with { TimeoutSeconds = 100_000 }));
        var delivered = new List<SessionFrame>();
        for (var step = 1; ; step++)
        {
            SessionFrame[] frames = [CreateStartedFrame(command), CreateOutputFrame(command, 1), CreateOutputFrame(command, 2),
                CreateOutputFrame(command, 3), CreateResultFrame(command, lastSeq: 3)];
            var pending = frames.ToList();
            while (pending.Count > 0)
            {
                var frame = random is null ? pending[0] : PickNextFrame(random, pending, delivered);
                if (random is not null) host.Time.Advance(TimeSpan.FromMilliseconds(random.Next(60_000)));
                var receipt = (await host.ReportFramesAsync(frame)).ShouldHaveSingleItem();
                // Resend frames that were not accepted, as a real worker does.
                if (receipt.Accepted) pending.Remove(frame);
                else receipt.Code.ShouldBe("out_of_order");
            }

            delivered.AddRange(frames);
            if (step == StepCount) return host.Journal.GetEvents(TestSessionId);
            command = await host.StandIns.WaitForNextFrameAsync<CommandFrame>();
        }
    }

    // One in five picks is a duplicate of a frame accepted in an earlier step.
    private static SessionFrame PickNextFrame(Random random, List<SessionFrame> pending, List<SessionFrame> delivered) =>
        delivered.Count > 0 && random.Next(5) == 0 ? delivered[random.Next(delivered.Count)] : pending[random.Next(pending.Count)];
}
