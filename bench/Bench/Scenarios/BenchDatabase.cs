using Npgsql;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Builds a connection string for the installation's database that connects as the owner and allows 64 concurrent writers.</summary>
internal static class BenchDatabase
{
    internal static string BuildOwnerConnectionString(string connectionString) =>
        new NpgsqlConnectionStringBuilder(connectionString)
        {
            MaxPoolSize = 64,
            MaxAutoPrepare = 16,
            AutoPrepareMinUsages = 2,
            Options = null,
        }.ConnectionString;
}
