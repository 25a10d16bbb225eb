using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Looks up IANA time zones and converts between instants and local times.</summary>
public static class ZoneTime
{
    private const int MaxName = 64;

    /// <summary>
    /// Returns the time zone with this IANA name. If there is none, returns null and sets an error message that suggests the closest name.
    /// </summary>
    public static TimeZoneInfo? Find(string name, out string problem)
    {
        problem = "must be an IANA time zone such as Europe/Berlin or UTC";
        if (name.Length is 0 or > MaxName) return null;
        if (IsForm(name) && TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone)) return zone;
        var known = TimeZoneInfo.GetSystemTimeZones().Select(z => z.Id).Where(IsForm).ToList();
        var word = name.Replace(' ', '_');
        var near = known.Find(id => ("/" + id).EndsWith("/" + word, StringComparison.OrdinalIgnoreCase))
            ?? Misspelt(word, known);
        problem = "is not a valid IANA time zone" + (near is null ? ", such as Europe/Berlin or UTC" : $". Did you mean {near}?");
        return null;
    }

    /// <summary>Formats an instant as local time in the zone, with its UTC offset.</summary>
    public static string Show(DateTimeOffset at, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(at, zone).ToString("ddd yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);

    /// <summary>
    /// Converts a local time to the first matching instant after <paramref name="after"/>. A time that is skipped by a daylight saving
    /// change moves forward to the next valid minute.
    /// </summary>
    internal static DateTimeOffset InstantOf(DateTime local, TimeZoneInfo zone, DateTimeOffset after)
    {
        while (zone.IsInvalidTime(local)) local = local.AddMinutes(1);
        if (!zone.IsAmbiguousTime(local)) return new DateTimeOffset(local, zone.GetUtcOffset(local)).ToUniversalTime();
        var both = zone.GetAmbiguousTimeOffsets(local).Select(offset => new DateTimeOffset(local, offset).ToUniversalTime()).Order().ToList();
        return both.FirstOrDefault(at => at > after, both[^1]);
    }

    // Restrict the name format: the name is used as a path under the system's time zone directory, and some files there are not real zones.
    private static bool IsForm(string name) =>
        name == "UTC" || (name.Contains('/', StringComparison.Ordinal) && char.IsAsciiLetterUpper(name[0])
            && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '-' or '+'));

    private static string? Misspelt(string word, List<string> known)
    {
        // Compare in lowercase. Otherwise a lowercase name would not be a close match for any zone.
        var byForm = known.DistinctBy(Form).ToDictionary(Form);
        return NearMiss.Find(word, byForm.Keys) is { } near ? byForm[near] : null;
    }

    private static string Form(string id) => id.Replace('-', '_').ToLowerInvariant();
}
