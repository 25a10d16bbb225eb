using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Looks up IANA time zones and converts between instants and local times.</summary>
public static class IanaTimeZoneResolver
{
    private const int MaxNameLength = 64;

    /// <summary>
    /// Returns the time zone with this IANA name. If there is none, returns null and sets an error message that suggests the closest name.
    /// </summary>
    public static TimeZoneInfo? FindTimeZone(string name, out string problem)
    {
        problem = "must be an IANA time zone such as Europe/Berlin or UTC";
        if (name.Length is 0 or > MaxNameLength) return null;
        if (IsValidZoneName(name) && TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone))
            return zone;
        var knownIds = TimeZoneInfo.GetSystemTimeZones().Select(z => z.Id).Where(IsValidZoneName).ToList();
        var word = name.Replace(' ', '_');
        var suggestion = knownIds.Find(id => ("/" + id).EndsWith("/" + word, StringComparison.OrdinalIgnoreCase))
            ?? FindClosestZoneId(word, knownIds);
        problem = "is not a valid IANA time zone" + (suggestion is null ? ", such as Europe/Berlin or UTC" : $". Did you mean {suggestion}?");
        return null;
    }

    /// <summary>Formats an instant as local time in the zone, with its UTC offset.</summary>
    public static string FormatLocalTime(DateTimeOffset instant, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(instant, zone).ToString("ddd yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);

    /// <summary>
    /// Converts a local time to the first matching instant after <paramref name="after"/>. A time that is skipped by a daylight saving
    /// change moves forward to the next valid minute.
    /// </summary>
    internal static DateTimeOffset ToUtcInstant(DateTime local, TimeZoneInfo zone, DateTimeOffset after)
    {
        while (zone.IsInvalidTime(local)) local = local.AddMinutes(1);
        if (!zone.IsAmbiguousTime(local)) return new DateTimeOffset(local, zone.GetUtcOffset(local)).ToUniversalTime();
        var candidates = zone.GetAmbiguousTimeOffsets(local).Select(offset => new DateTimeOffset(local, offset).ToUniversalTime()).Order().ToList();
        return candidates.FirstOrDefault(at => at > after, candidates[^1]);
    }

    // Restrict the name format: the name is used as a path under the system's time zone directory, and some files there are not real zones.
    private static bool IsValidZoneName(string name) =>
        name == "UTC" || (name.Contains('/', StringComparison.Ordinal) && char.IsAsciiLetterUpper(name[0])
            && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '-' or '+'));

    private static string? FindClosestZoneId(string word, List<string> knownIds)
    {
        // Compare in lowercase. Otherwise a lowercase name would not be a close match for any zone.
        var byNormalizedId = knownIds.DistinctBy(NormalizeZoneId).ToDictionary(NormalizeZoneId);
        return SpellingSuggester.FindClosestMatch(word, byNormalizedId.Keys) is { } closest ? byNormalizedId[closest] : null;
    }

    private static string NormalizeZoneId(string id) => id.Replace('-', '_').ToLowerInvariant();
}
