using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Retention;

/// <summary>Specifies when old sessions are deleted and where their evidence is archived first (docs/guides/evidence.md).</summary>
public sealed record RetentionSettings
{
    private const int MaxRetentionDays = 36_500;

    /// <summary>The retention periods for step output and events.</summary>
    public RetentionRules Rules { get; init; } = new();

    /// <summary>The folder that evidence is archived in, or null if no folder is used.</summary>
    public string? Folder { get; init; }

    /// <summary>The S3-compatible store that evidence is archived in, or null if no store is used.</summary>
    public S3StoreSettings? Store { get; init; }

    /// <summary>Reads and validates the retention settings.</summary>
    /// <exception cref="SettingException">A setting is invalid, or retention is enabled without an archive.</exception>
    public static RetentionSettings FromConfiguration(IConfiguration configuration)
    {
        var settings = new RetentionSettings
        {
            Rules = new()
            {
                Output = ReadRetentionPeriods(configuration, SiloSettingTable.RetentionOutput),
                Events = ReadRetentionPeriods(configuration, SiloSettingTable.RetentionEvents),
                Interval = SiloSettingTable.RetentionInterval.GetValue(configuration),
            },
        };
        var archiveLocation = SiloSettingTable.RetentionArchive.GetText(configuration);
        if (archiveLocation is null)
            return !settings.Rules.IsEnabled
                ? settings
                : throw new SettingException(
                    SiloSettingTable.RetentionArchive.VariableName,
                    "is required: evidence must be archived before data is deleted"
                );
        if (archiveLocation.StartsWith("s3://", StringComparison.Ordinal))
            return settings with { Store = S3StoreSettings.FromConfiguration(configuration, archiveLocation) };
        return Path.IsPathFullyQualified(archiveLocation)
            ? settings with { Folder = archiveLocation }
            : throw SiloSettingTable.RetentionArchive.CreateInvalidValueException(archiveLocation);
    }

    private static ImmutableSortedDictionary<TargetEnvironment, TimeSpan> ReadRetentionPeriods(IConfiguration configuration, Setting setting)
    {
        var periods = ImmutableSortedDictionary.CreateBuilder<TargetEnvironment, TimeSpan>();
        var text = setting.GetText(configuration);
        if (text is null) return periods.ToImmutable();
        if (ParseRetentionPeriod(text) is { } commonPeriod)
            return Enum.GetValues<TargetEnvironment>().ToImmutableSortedDictionary(e => e, _ => commonPeriod);
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries))
        {
            var isValid = part.Split('=', StringSplitOptions.TrimEntries) is [var name, var periodText]
                && ParseRetentionPeriod(periodText) is { } period && ParseEnvironment(name) is { } environment && periods.TryAdd(environment, period);
            if (!isValid) throw setting.CreateInvalidValueException(text);
        }

        return periods.ToImmutable();
    }

    private static TargetEnvironment? ParseEnvironment(string name) => name switch
    {
        "dev" => TargetEnvironment.Dev,
        "staging" => TargetEnvironment.Staging,
        "prod" => TargetEnvironment.Prod,
        _ => null,
    };

    // Unlike other durations, a retention period can be given in years, because evidence is often retained for ten years.
    private static TimeSpan? ParseRetentionPeriod(string text)
    {
        var daysPerUnit = text.Length > 0 ? text[^1] switch { 'd' => 1, 'y' => 365, _ => 0 } : 0;
        return daysPerUnit > 0 && int.TryParse(text.AsSpan(0, text.Length - 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number > 0 && number <= MaxRetentionDays / daysPerUnit
            ? TimeSpan.FromDays(number * daysPerUnit)
            : null;
    }
}

/// <summary>The settings of an S3-compatible store.</summary>
/// <param name="Region">The region that requests are signed for.</param>
/// <param name="Prefix">The prefix of object keys. It is empty or ends with a slash.</param>
/// <param name="KeyId">The access key ID.</param>
/// <param name="SecretFile">The file that contains the secret key. It is read for each request so that the key can be rotated.</param>
public sealed record S3StoreSettings(Uri Endpoint, string Region, string Bucket, string Prefix, string KeyId, string SecretFile)
{
    internal static S3StoreSettings FromConfiguration(IConfiguration configuration, string archiveUrl)
    {
        var path = archiveUrl["s3://".Length..].Split('/', 2);
        var (bucket, prefix) = (path[0], path.Length > 1 ? path[1].Trim('/') : "");
        if (bucket.Length == 0 || !bucket.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '.'))
            throw SiloSettingTable.RetentionArchive.CreateInvalidValueException(archiveUrl);
        if (
            !Uri.TryCreate(ReadRequiredSetting(configuration, SiloSettingTable.RetentionS3Url), UriKind.Absolute, out var url)
            || url.Scheme is not ("https" or "http")
            || url.PathAndQuery != "/"
            || url.UserInfo.Length > 0
        )
            throw SiloSettingTable.RetentionS3Url.CreateInvalidValueException(SiloSettingTable.RetentionS3Url.GetText(configuration));
        var secretFile = ReadRequiredSetting(configuration, SiloSettingTable.RetentionS3SecretFile);
        if (!File.Exists(secretFile))
            throw new SettingException(SiloSettingTable.RetentionS3SecretFile.VariableName, $"refers to {secretFile}, which does not exist");
        return new(
            url, SiloSettingTable.RetentionS3Region.GetText(configuration)!, bucket, prefix.Length > 0 ? prefix + "/" : "",
            ReadRequiredSetting(configuration, SiloSettingTable.RetentionS3KeyId), secretFile);
    }

    private static string ReadRequiredSetting(IConfiguration configuration, Setting setting) =>
        setting.GetText(configuration)
        ?? throw new SettingException(setting.VariableName, $"is required when {SiloSettingTable.RetentionArchive.VariableName} is an S3 URL");
}
