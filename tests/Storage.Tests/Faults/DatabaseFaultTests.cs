using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.Faults;

#pragma warning disable CA2201 // What a library throws wrongly is what these are about.
[Trait("Tier", "Slow")]
public class DatabaseFaultTests
{
    /// <summary>Npgsql's reader throws this exception when PostgreSQL is killed while a response is being read (F01).</summary>
    [Fact]
    public void ReaderThatLostItsConnection_IsADatabaseThatIsAway()
    {
        var seen = new NullReferenceException { Source = "Npgsql" };

        DatabaseFaultClassifier.IsDatabaseError(seen).ShouldBeTrue();
        DatabaseFaultClassifier.ClassifyException(seen).ShouldBe(DatabaseFaultKind.Unavailable);
    }

    [Fact]
    public void MistakeOfOurOwn_IsNotPutDownToTheDatabase() =>
        DatabaseFaultClassifier.IsDatabaseError(new NullReferenceException { Source = "Cavra.Actors.Storage" }).ShouldBeFalse();

    [Theory]
    [InlineData(PostgresErrorCodes.CrashShutdown, "Unavailable")]
    [InlineData(PostgresErrorCodes.DiskFull, "Unavailable")]
    [InlineData(PostgresErrorCodes.DeadlockDetected, "Collision")]
    [InlineData(PostgresErrorCodes.CheckViolation, "Rejected")]
    public void ServersWord_SaysWhatToDoNext(string sqlState, string expected) =>
        DatabaseFaultClassifier.ClassifySqlState(sqlState).ToString().ShouldBe(expected);
}
