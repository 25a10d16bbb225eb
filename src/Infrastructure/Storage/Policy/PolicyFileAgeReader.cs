using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Policy;

/// <summary>Tells whether the installation's policy files can be from release 1.3.0 or earlier.</summary>
public sealed class PolicyFileAgeReader(PostgresStorage storage)
{
    public Task<bool> IsNewInstallationAsync(CancellationToken cancellationToken) => storage.Database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand("SELECT predates_whole_preset FROM policy_file_age"),
        static async (rows, token) => await rows.ReadAsync(token) && !rows.GetBoolean(0),
        cancellationToken);
}
