using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Credentials;

/// <summary>
/// Migrates credentials that earlier releases stored encrypted in this server's data directory, where other servers could not read them.
/// </summary>
internal sealed partial class LegacyCredentialMigrator(
    PostgresStorage storage, SealedValueService secrets, DataDirectory data, ILogger<LegacyCredentialMigrator> log)
{
    /// <summary>
    /// Copies the credentials into the database so that all servers can use them. Values that are already there are not changed.
    /// </summary>
    /// <exception cref="SealedValueException">This server lacks the installation key or the key of its local credentials.</exception>
    public async Task MigrateToDatabaseAsync(CancellationToken cancellationToken)
    {
        if (!Directory.Exists(data.LegacyCredentialsDirectory)) return;
        var legacyValues = new LegacyCredentialFileStore(data.LegacyCredentialsDirectory, data.LegacyCredentialKeyFile);
        var stored = (await storage.SealedRows.ListByKindAsync(SealedValueKinds.Credential, cancellationToken)).Select(r => r.Name).ToHashSet();
        var (migrated, mismatched) = (new List<string>(), new List<string>());
        foreach (var credential in (await storage.Credentials.ListForAllTenantsAsync(cancellationToken))
            .Where(c => c.Source == CredentialSource.Local))
        {
            var (tenant, id, scope) = (credential.Tenant.Value, credential.CredentialId, WireNames<TargetEnvironment>.GetName(credential.Scope));
            if (legacyValues.FindVersionFiles(tenant, id).Count == 0) continue;
            var name = SealedValueName.ForCredential(tenant, id, scope, credential.Version);
            try
            {
                using var value = legacyValues.DecryptValue(tenant, id, scope, credential.Version);
                if (value is not null && !stored.Contains(name) && await secrets.TryAddValueAsync(name, value.Memory, canCreateKey: true))
                    migrated.Add(id);
                else if (value is null || !await MatchesStoredValueAsync(name, value, cancellationToken)) mismatched.Add(id);
            }
            catch (SealedValueException e) when (e.Code == "sealed_value_damaged" || stored.Contains(name))
            {
                LogImportFailed(id, e.Message);
            }
        }

        if (migrated.Count > 0) LogCredentialsMigrated(string.Join(", ", migrated));
        if (mismatched.Count > 0) LogCredentialsDiffer(data.LegacyCredentialsDirectory, string.Join(", ", mismatched));
    }

    private async Task<bool> MatchesStoredValueAsync(SealedValueName name, SecretBuffer value, CancellationToken cancellationToken)
    {
        using var storedValue = await secrets.LoadAndDecryptAsync(name, cancellationToken);
        return storedValue.GetSpan().SequenceEqual(value.GetSpan());
    }

    [LoggerMessage(
        2233,
        LogLevel.Information,
        "Moved credentials from this server's data directory to the database, where all servers can use them: {Credentials}"
    )]
    private partial void LogCredentialsMigrated(string credentials);

    [LoggerMessage(
        2234,
        LogLevel.Warning,
        "credentials_differ: the values in {Folder} differ from those in the database, which take precedence. To use a value from "
            + "the folder, save that credential again. Affected credentials: {Credentials}"
    )]
    private partial void LogCredentialsDiffer(string folder, string credentials);

    [LoggerMessage(2235, LogLevel.Warning, "Could not import credential {Credential} from the data directory: {Problem}")]
    private partial void LogImportFailed(string credential, string problem);
}
