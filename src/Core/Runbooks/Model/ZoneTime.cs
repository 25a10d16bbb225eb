using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Time zones by their IANA names, and what their clocks show.</summary>
public static class ZoneTime
{
    private const int MaxName = 64;

    /// <summary>The zone; null, with the name that was probably meant, when there is none.</summary>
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

    /// <summary>What a zone's clocks show at an instant, with their offset.</summary>
    public static string Show(DateTimeOffset at, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(at, zone).ToString("ddd yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);

    /// <summary>The first instant after another at which a zone's clocks show a time or, where they leap over it, a later one.</summary>
    internal static DateTimeOffset InstantOf(DateTime local, TimeZoneInfo zone, DateTimeOffset after)
    {
        while (zone.IsInvalidTime(local)) local = local.AddMinutes(1);
        if (!zone.IsAmbiguousTime(local)) return new DateTimeOffset(local, zone.GetUtcOffset(local)).ToUniversalTime();
        var both = zone.GetAmbiguousTimeOffsets(local).Select(offset => new DateTimeOffset(local, offset).ToUniversalTime()).Order().ToList();
        return both.FirstOrDefault(at => at > after, both[^1]);
    }

    // The name becomes a path of the system's time zone files, and some of those are none that people mean.
    private static bool IsForm(string name) =>
        name == "UTC" || (name.Contains('/', StringComparison.Ordinal) && char.IsAsciiLetterUpper(name[0])
            && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '-' or '+'));

    private static string? Misspelt(string word, List<string> known)
    {
        // Without capitals, or a name in small letters would be far from every zone.
        var byForm = known.DistinctBy(Form).ToDictionary(Form);
        return NearMiss.Find(word, byForm.Keys) is { } near ? byForm[near] : null;
    }

    private static string Form(string id) => id.Replace('-', '_').ToLowerInvariant();
}
