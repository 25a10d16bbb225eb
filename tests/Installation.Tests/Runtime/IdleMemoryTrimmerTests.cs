using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Installation.Tests.Runtime;

public sealed class IdleMemoryTrimmerTests
{
    [Theory]
    [InlineData(new[] { 50, 50, 50, 50 }, new int[0])]
    [InlineData(new[] { 50, 1, 1, 1 }, new[] { 1 })]
    [InlineData(new[] { 50, 0, 50, 50, 0, 0 }, new[] { 1, 4 })]
    [InlineData(new[] { 3, 3, 3, 3, 3, 3 }, new[] { 2, 5 })]
    public void TrimIfIdle_AllocationBursts_CollectsOnceAfterEachBurst(int[] megabytesPerCheck, int[] expectedCollections)
    {
        var (allocated, check, collected) = (0L, 0, new List<int>());
        var trimmer = new IdleMemoryTrimmer(() => allocated, () => collected.Add(check));

        for (; check < megabytesPerCheck.Length; check++)
        {
            allocated += (long)megabytesPerCheck[check] << 20;
            trimmer.TrimIfIdle();
        }

        collected.ShouldBe(expectedCollections);
    }
}
