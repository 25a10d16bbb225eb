using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>How a file is to be imported, from the query.</summary>
internal static class HostImportQuery
{
    /// <summary>The parameters, for the OpenAPI document.</summary>
    public static readonly ImmutableArray<Field> Fields =
    [
        new("source", "Name of the source; its hosts that the file does not list are marked as missing", true),
        new("format", "Format of the file; found by its content when absent", Schema: Field.OneOf(WireNames<HostFileFormat>.All)),
        new("environment", "For hosts whose environment the file does not say", Schema: Field.OneOf(WireNames<TargetEnvironment>.All)),
        new("environment_map", "What the file's own words for environments mean: test=staging, qa=staging"),
        new("user", "For hosts whose user the file does not say"), new("key_credential", "For hosts that have no credential yet"),
        new("adopt", "true: take over hosts of other sources and those added by hand", Schema: Field.Boolean),
        new("allow_missing", "true: more than half of the source's hosts may go missing", Schema: Field.Boolean),
        new("dry_run", "true: only say what would change", Schema: Field.Boolean),
    ];

    /// <summary>Reads the parameters; what is wrong is noted in the query.</summary>
    public static (HostImportOptions Options, HostFileFormat? Format, bool IsDryRun) Read(Query query)
    {
        var source = query.Text("source")?.Trim();
        if (source is not { Length: > 0 and <= HostImportOptions.MaxSource } || source.Any(char.IsControl))
            query.Fail<string>("source", $"must be a name of 1 to {HostImportOptions.MaxSource} characters");
        var environments = EnvironmentWords.Parse(query.Text("environment_map"));
        if (environments is null) query.Fail<string>("environment_map", "must look like test=staging, qa=staging");
        var options = new HostImportOptions(source ?? "")
        {
            Environments = environments ?? EnvironmentWords.Common,
            Environment = query.OneOf<TargetEnvironment>("environment"),
            User = query.Text("user"),
            KeyCredential = query.Text("key_credential"),
            Adopt = query.Flag("adopt"),
            AllowMissing = query.Flag("allow_missing"),
        };
        return (options, query.OneOf<HostFileFormat>("format"), query.Flag("dry_run"));
    }
}
