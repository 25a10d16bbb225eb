using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.WorkerAgent.Databases.Engines.MySql;
using Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>The known drivers. Shared code reaches a driver only through this class.</summary>
internal static class DatabaseDrivers
{
    private static ImmutableArray<DatabaseDriver> _all = [new PostgresDriver(), new MySqlDriver()];

    internal static ImmutableArray<DatabaseDriver> All => _all;

    /// <summary>Adds a driver that another assembly defines. Call it before the first step.</summary>
    internal static void Register(DatabaseDriver driver) => ImmutableInterlocked.Update(ref _all, drivers => drivers.Add(driver));

    internal static DatabaseDriver For(SqlEngine engine) => _all.First(driver => driver.Engine == engine);

    /// <summary>Returns null unless the error comes from a driver's client library.</summary>
    internal static SqlError? DescribeError(Exception error) =>
        _all.Select(driver => driver.DescribeError(error)).FirstOrDefault(described => described is not null);
}
