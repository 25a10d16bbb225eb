using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>Reads the options for a host import from the query string.</summary>
internal static class HostImportQueryReader
{
    /// <summary>The query parameters, as described in the OpenAPI document.</summary>
    public static readonly ImmutableArray<QueryParameterDoc> QueryParameters =
    [
        new("source", "A name for the import source. Hosts from this source that are no longer in the file are marked as missing", true),
        new("format", "The file format (default: detected from the content)",
            Schema: QueryParameterDoc.CreateEnumSchema(WireNames<HostFileFormat>.All)),
        new("environment", "The environment to assign to imported hosts that do not specify one",
            Schema: QueryParameterDoc.CreateEnumSchema(WireNames<TargetEnvironment>.All)),
        new("environment_map", "Maps environment names in the file to Cavra environments, such as test=staging, qa=staging"),
        new("user",
            "The SSH user to assign to imported hosts that do not specify one"), new("key_credential",
                "The ID of the SSH key credential to assign to imported hosts that do not have one"),
        new("key_exchange", "Comma-separated SSH key exchange algorithms for imported hosts that do not specify any, such as curve25519-sha256. "
            + "Use default to restore OpenSSH's default list"),
        new("adopt", "Set to true to let this source manage hosts that were added manually or imported from another source",
            Schema: QueryParameterDoc.BooleanSchema),
        new("allow_missing", "Set to true to import the file even if it omits more than half of the hosts previously imported from this source",
            Schema: QueryParameterDoc.BooleanSchema),
        new("dry_run", "Set to true to report the changes without applying them", Schema: QueryParameterDoc.BooleanSchema),
    ];

    /// <summary>Reads the import parameters. Validation errors are added to <paramref name="query"/>.</summary>
    public static (HostImportOptions Options, HostFileFormat? Format, bool IsDryRun) Read(QueryParameterReader query)
    {
        var source = query.ReadText("source")?.Trim();
        if (source is not { Length: > 0 and <= HostImportOptions.MaxSourceLength } || source.Any(char.IsControl))
            query.Fail<string>("source", $"must be a name of 1 to {HostImportOptions.MaxSourceLength} characters");
        var environments = EnvironmentAliasMap.Parse(query.ReadText("environment_map"));
        if (environments is null) query.Fail<string>("environment_map", "must be a list of mappings such as test=staging, qa=staging");
        var keyExchange = query.ReadText("key_exchange");
        if (keyExchange is not (null or SshKeyExchange.Default) && SshKeyExchange.Validate(keyExchange) is { } problem)
            query.Fail<string>("key_exchange", problem);
        var options = new HostImportOptions(source ?? "")
        {
            EnvironmentAliases = environments ?? EnvironmentAliasMap.Default,
            Environment = query.GetEnum<TargetEnvironment>("environment"),
            User = query.ReadText("user"),
            KeyCredential = query.ReadText("key_credential"),
            KeyExchange = keyExchange,
            Adopt = query.GetBoolean("adopt"),
            AllowMissing = query.GetBoolean("allow_missing"),
        };
        return (options, query.GetEnum<HostFileFormat>("format"), query.GetBoolean("dry_run"));
    }
}
