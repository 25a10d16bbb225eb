using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Retention;

/// <summary>Specifies when old sessions are deleted and where their evidence is archived first (docs/guides/retention.md).</summary>
public sealed record RetentionSettings
{
    private const int LongestDays = 36_500;

    /// <summary>The retention periods for step output and events.</summary>
    public RetentionRules Rules { get; init; } = new();

    /// <summary>The folder that evidence is archived in, or null if no folder is used.</summary>
    public string? Folder { get; init; }

    /// <summary>The S3-compatible store that evidence is archived in, or null if no store is used.</summary>
    public ObjectStore? Store { get; init; }

    /// <summary>Reads and validates the retention settings.</summary>
    /// <exception cref="SettingException">A setting is invalid, or retention is enabled without an archive.</exception>
    public static RetentionSettings Read(IConfiguration configuration)
    {
        var settings = new RetentionSettings
        {
            Rules = new()
            {
                Output = Ages(configuration, SettingTable.RetentionOutput),
                Events = Ages(configuration, SettingTable.RetentionEvents),
                Interval = SettingTable.RetentionInterval.Value(configuration),
            },
        };
        var place = SettingTable.RetentionArchive.Text(configuration);
        if (place is null)
            return !settings.Rules.IsOn
                ? settings
                : throw new SettingException(
                    SettingTable.RetentionArchive.Variable,
                    "is required: evidence must be archived before data is deleted"
                );
        if (place.StartsWith("s3://", StringComparison.Ordinal))
            return settings with { Store = ObjectStore.Read(configuration, place) };
        return Path.IsPathFullyQualified(place) ? settings with { Folder = place } : throw SettingTable.RetentionArchive.Wrong(place);
    }

    private static ImmutableSortedDictionary<TargetEnvironment, TimeSpan> Ages(IConfiguration configuration, Setting setting)
    {
        var ages = ImmutableSortedDictionary.CreateBuilder<TargetEnvironment, TimeSpan>();
        if (setting.Text(configuration) is not { } text) return ages.ToImmutable();
        if (Age(text) is { } ofAll) return Enum.GetValues<TargetEnvironment>().ToImmutableSortedDictionary(e => e, _ => ofAll);
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries))
        {
            var isGood = part.Split('=', StringSplitOptions.TrimEntries) is [var name, var given]
                && Age(given) is { } age && Named(name) is { } environment && ages.TryAdd(environment, age);
            if (!isGood) throw setting.Wrong(text);
        }

        return ages.ToImmutable();
    }

    private static TargetEnvironment? Named(string name) => name switch
    {
        "dev" => TargetEnvironment.Dev,
        "staging" => TargetEnvironment.Staging,
        "prod" => TargetEnvironment.Prod,
        _ => null,
    };

    // Unlike other durations, a retention period can be given in years, because evidence is often retained for ten years.
    private static TimeSpan? Age(string text)
    {
        var days = text.Length > 0 ? text[^1] switch { 'd' => 1, 'y' => 365, _ => 0 } : 0;
        return days > 0 && int.TryParse(text.AsSpan(0, text.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number > 0 && number <= LongestDays / days
            ? TimeSpan.FromDays(number * days)
            : null;
    }
}

/// <summary>The settings of an S3-compatible store.</summary>
/// <param name="Region">The region that requests are signed for.</param>
/// <param name="Prefix">The prefix of object keys. It is empty or ends with a slash.</param>
/// <param name="KeyId">The access key ID.</param>
/// <param name="SecretFile">The file that contains the secret key. It is read for each request so that the key can be rotated.</param>
public sealed record ObjectStore(Uri Endpoint, string Region, string Bucket, string Prefix, string KeyId, string SecretFile)
{
    internal static ObjectStore Read(IConfiguration configuration, string place)
    {
        var path = place["s3://".Length..].Split('/', 2);
        var (bucket, prefix) = (path[0], path.Length > 1 ? path[1].Trim('/') : "");
        if (bucket.Length == 0 || !bucket.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '.'))
            throw SettingTable.RetentionArchive.Wrong(place);
        if (
            !Uri.TryCreate(Needed(configuration, SettingTable.RetentionS3Url), UriKind.Absolute, out var url)
            || url.Scheme is not ("https" or "http")
            || url.PathAndQuery != "/"
            || url.UserInfo.Length > 0
        )
            throw SettingTable.RetentionS3Url.Wrong(SettingTable.RetentionS3Url.Text(configuration));
        var secret = Needed(configuration, SettingTable.RetentionS3SecretFile);
        if (!File.Exists(secret))
            throw new SettingException(SettingTable.RetentionS3SecretFile.Variable, $"refers to {secret}, which does not exist");
        return new(
            url, SettingTable.RetentionS3Region.Text(configuration)!, bucket, prefix.Length > 0 ? prefix + "/" : "",
            Needed(configuration, SettingTable.RetentionS3KeyId), secret);
    }

    private static string Needed(IConfiguration configuration, Setting setting) =>
        setting.Text(configuration)
        ?? throw new SettingException(setting.Variable, $"is required when {SettingTable.RetentionArchive.Variable} is an S3 URL");
}
