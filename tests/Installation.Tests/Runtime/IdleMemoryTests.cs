using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Installation.Tests.Runtime;

public sealed class IdleMemoryTests
{
    [Theory]
    [InlineData(new[] { 50, 50, 50, 50 }, new int[0])]
    [InlineData(new[] { 50, 1, 1, 1 }, new[] { 1 })]
    [InlineData(new[] { 50, 0, 50, 50, 0, 0 }, new[] { 1, 4 })]
    [InlineData(new[] { 3, 3, 3, 3, 3, 3 }, new[] { 2, 5 })]
    public void Memory_IsGivenBackOnceAfterWork_AndNeverDuringIt(int[] megabytesBetweenLooks, int[] collectingLooks)
    {
        var (allocated, look, collected) = (0L, 0, new List<int>());
        var memory = new IdleMemoryTrimmer(() => allocated, () => collected.Add(look));

        for (; look < megabytesBetweenLooks.Length; look++)
        {
            allocated += (long)megabytesBetweenLooks[look] << 20;
            memory.TrimIfIdle();
        }

        collected.ShouldBe(collectingLooks);
    }
}
