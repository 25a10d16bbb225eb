using System.Text.Json.Serialization;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Silo.Hosts;

/// <summary>A host inventory source that is imported on a schedule: a URL, or a program that prints the inventory file.</summary>
public sealed record HostSource
{
    private const int MaxSources = 100;
    private static readonly JsonSerializerOptions JsonOptions = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public required string Name { get; init; }
    public required string Tenant { get; init; }
    public Uri? Url { get; init; }
    public ImmutableArray<string>? Program { get; init; }

    /// <summary>The path of a file that contains the bearer token for <see cref="Url"/>.</summary>
    public string? TokenFile { get; init; }
    public string Every { get; init; } = "15m";
    public HostFileFormat? Format { get; init; }
    public TargetEnvironment? Environment { get; init; }
    public string? EnvironmentMap { get; init; }
    public string? User { get; init; }
    public string? KeyCredential { get; init; }
    public string? KeyExchange { get; init; }
    public bool Adopt { get; init; }
    public bool AllowMissing { get; init; }

    /// <summary>The interval between imports, or zero if <see cref="Every"/> is invalid.</summary>
    internal TimeSpan Interval => DurationFormat.TryParse(Every, out var interval) ? interval : TimeSpan.Zero;

    /// <summary>Reads and validates the sources in a JSON file. Returns an empty array if <paramref name="path"/> is null.</summary>
    /// <exception cref="SettingException">The file cannot be read or is invalid.</exception>
    internal static ImmutableArray<HostSource> LoadFromFile(Setting setting, string? path)
    {
        if (path is null) return [];
        try
        {
            var sources = JsonSerializer.Deserialize<ImmutableArray<HostSource>>(TextFileDecoder.Decode(File.ReadAllBytes(path)), JsonOptions);
            if (sources.IsDefault || sources.Length > MaxSources)
                throw new SettingException(setting.VariableName, $"must refer to a file that lists at most {MaxSources} host sources");
            foreach (var source in sources)
            {
                if (source.GetValidationError() is { } problem)
                    throw new SettingException(setting.VariableName, $"{path}: the source '{source.Name}' {problem}");
            }

            return sources;
        }
        catch (TextFileException e)
        {
            throw new SettingException(setting.VariableName, $"cannot be read: {e.Describe(path)}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new SettingException(setting.VariableName, $"cannot be read: {e.Message}");
        }
    }

    private string? GetValidationError()
    {
        if (Name.Length is 0 or > HostImportOptions.MaxSourceLength)
            return $"must have a name of 1 to {HostImportOptions.MaxSourceLength} characters";
        if (Tenant.Length == 0) return "must specify the tenant in the 'tenant' field";
        if (EnvironmentAliasMap.Parse(EnvironmentMap) is null) return "must have a valid 'environment_map' field, such as test=staging, qa=staging";
        if (KeyExchange is not (null or SshKeyExchange.Default) && SshKeyExchange.Validate(KeyExchange) is { } problem)
            return $"has an invalid field: 'key_exchange' {problem}";
        if (Url is null == Program is null) return "must set either the 'url' field or the 'program' field, but not both";
        if (Program is { } program && (program.IsDefaultOrEmpty || !Path.IsPathRooted(program[0])))
            return "must set 'program' to an absolute path followed by its arguments";
        if (Url is { } url && !IsHttpsOrLoopback(url))
            return "must use an https URL; http is only allowed for localhost";
        return Interval >= TimeSpan.FromSeconds(10) && Interval <= TimeSpan.FromDays(7) ? null : "must set 'every' to an interval from 10s to 7d";
    }

    // The inventory determines which hosts steps log in to, so it must be protected from tampering in transit.
    private static bool IsHttpsOrLoopback(Uri url) => url.IsAbsoluteUri && (url.Scheme == "https" || (url.Scheme == "http" && url.IsLoopback));
}
