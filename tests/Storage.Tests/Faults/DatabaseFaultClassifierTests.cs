using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.Faults;

#pragma warning disable CA2201 // What a library throws wrongly is what these are about.
[Trait("Tier", "Slow")]
public class DatabaseFaultClassifierTests
{
    /// <summary>Npgsql's reader throws this exception when PostgreSQL is killed while a response is being read (F01).</summary>
    [Fact]
    public void ClassifyException_NullReferenceFromNpgsql_ReturnsUnavailable()
    {
        var exception = new NullReferenceException { Source = "Npgsql" };

        DatabaseFaultClassifier.IsDatabaseError(exception).ShouldBeTrue();
        DatabaseFaultClassifier.ClassifyException(exception).ShouldBe(DatabaseFaultKind.Unavailable);
    }

    [Fact]
    public void IsDatabaseError_NullReferenceFromCavra_ReturnsFalse() =>
        DatabaseFaultClassifier.IsDatabaseError(new NullReferenceException { Source = "Cavra.Actors.Storage" }).ShouldBeFalse();

    [Theory]
    [InlineData(PostgresErrorCodes.CrashShutdown, "Unavailable")]
    [InlineData(PostgresErrorCodes.DiskFull, "Unavailable")]
    [InlineData(PostgresErrorCodes.DeadlockDetected, "Collision")]
    [InlineData(PostgresErrorCodes.CheckViolation, "Rejected")]
    public void ClassifySqlState_KnownState_ReturnsFaultKind(string sqlState, string expected) =>
        DatabaseFaultClassifier.ClassifySqlState(sqlState).ToString().ShouldBe(expected);
}
