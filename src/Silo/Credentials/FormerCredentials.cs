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
internal sealed partial class FormerCredentials(PostgresStorage storage, SealedValues secrets, DataDirectory data, ILogger<FormerCredentials> log)
{
    /// <summary>
    /// Copies the credentials into the database so that all servers can use them. Values that are already there are not changed.
    /// </summary>
    /// <exception cref="SealedValueException">This server lacks the installation key or the key of its local credentials.</exception>
    public async Task Take(CancellationToken cancellationToken)
    {
        if (!Directory.Exists(data.Credentials)) return;
        var former = new FormerValues(data.Credentials, data.CredentialKey);
        var stored = (await storage.SealedRows.All(SealedKind.Credential, cancellationToken)).Select(r => r.Name).ToHashSet();
        var (taken, other) = (new List<string>(), new List<string>());
        foreach (var known in (await storage.Credentials.All(cancellationToken)).Where(c => c.Source == CredentialSource.Local))
        {
            var (tenant, id, scope) = (known.Tenant.Value, known.CredentialId, WireNames<TargetEnvironment>.Name(known.Scope));
            if (former.Find(tenant, id).Count == 0) continue;
            var name = SealedName.OfCredential(tenant, id, scope, known.Version);
            try
            {
                using var value = former.Open(tenant, id, scope, known.Version);
                if (value is not null && !stored.Contains(name) && await secrets.Put(name, value.Memory, mayMakeKey: true)) taken.Add(id);
                else if (value is null || !await IsStored(name, value, cancellationToken)) other.Add(id);
            }
            catch (SealedValueException e) when (e.Code == "sealed_value_damaged" || stored.Contains(name))
            {
                LogNotOpened(id, e.Message);
            }
        }

        if (taken.Count > 0) LogTaken(string.Join(", ", taken));
        if (other.Count > 0) LogOther(data.Credentials, string.Join(", ", other));
    }

    private async Task<bool> IsStored(SealedName name, SecretBuffer value, CancellationToken cancellationToken)
    {
        using var there = await secrets.Open(name, cancellationToken);
        return there.GetSpan().SequenceEqual(value.GetSpan());
    }

    [LoggerMessage(
        2233,
        LogLevel.Information,
        "Moved credentials from this server's data directory to the database, where all servers can use them: {Credentials}"
    )]
    private partial void LogTaken(string credentials);

    [LoggerMessage(
        2234,
        LogLevel.Warning,
        "credentials_differ: the values in {Folder} differ from those in the database, which take precedence. If a step needs the value from "
            + "the folder, save the credential again: {Credentials}"
    )]
    private partial void LogOther(string folder, string credentials);

    [LoggerMessage(2235, LogLevel.Warning, "Could not import credential {Credential} from the data directory: {Problem}")]
    private partial void LogNotOpened(string credential, string problem);
}
