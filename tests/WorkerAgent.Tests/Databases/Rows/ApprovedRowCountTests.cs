using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Rows;

public sealed class ApprovedRowCountTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(3, 6)]
    [InlineData(500, 600)]
    [InlineData(30000, 33000)]
    public void Limit_InTheRequest_IsTheOneThatIsEnforced(long approved, long limit)
    {
        var count = new ApprovedRowCount(approved, approved);

        count.FormatLimit().ShouldContain($"up to {limit} rows.");
        count.FindExcess(limit, limit).ShouldBeNull();
        count.FindExcess(limit + 1, limit + 1).ShouldNotBeNull();
    }

    [Fact]
    public void Limit_WithCascades_CoversBothCounts()
    {
        var count = new ApprovedRowCount(3, 30000);

        count.FormatLimit().ShouldMention("6 rows ... 33000");
        count.FindExcess(6, 33000).ShouldBeNull();
        count.FindExcess(7, 7).ShouldNotBeNull();
        count.FindExcess(3, 33001).ShouldNotBeNull();
    }
}
