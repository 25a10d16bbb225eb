using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Domain.OnCall;

/// <summary>Validates one schedule of the on-call file.</summary>
internal static class OnCallScheduleReader
{
    private const int MaxNameLength = 64;
    private const int MaxPeople = 1000;
    private const int MaxShifts = 5000;
    private const int MaxDays = 366;
    private const int DefaultDays = 7;

    private static readonly string[] Kinds = ["rotation", "shifts", "pagerduty"];
    private static readonly string[] Fields = ["name", "tenant", .. Kinds, "start", "days", "zone", "token_file", "url", "people"];
    private static readonly string[] ShiftFields = ["person", "from", "until"];

    private static readonly (string Field, string Kind)[] FieldsOfOneKind =
        [("start", "rotation"), ("days", "rotation"), ("token_file", "pagerduty"), ("url", "pagerduty"), ("people", "pagerduty")];

    /// <summary>Returns the schedule, or null after recording its errors.</summary>
    public static OnCallSource? Read(OnCallFields fields)
    {
        var errorsBefore = fields.ErrorCount;
        if (!fields.CheckObject(Fields)) return null;
        var (source, zone) = (new OnCallSource(ReadName(fields), ReadTenant(fields)), ReadZone(fields));
        if (Array.FindAll(Kinds, k => fields.Find(k) is not null) is not [var kind])
        {
            fields.Fail("specify exactly one of rotation, shifts or pagerduty.");
            return null;
        }

        foreach (var (field, other) in FieldsOfOneKind.Where(f => f.Kind != kind && fields.Find(f.Field) is not null))
            fields.Warn(field, $"is ignored: it applies only to {other}. Remove it.");
        source = kind switch
        {
            "rotation" => source with { Rotation = ReadRotation(fields, zone) },
            "shifts" => source with { Shifts = ReadShifts(fields, zone) },
            _ => source with { PagerDuty = ReadPagerDuty(fields) },
        };
        return fields.ErrorCount == errorsBefore ? source : null;
    }

    private static string ReadName(OnCallFields fields)
    {
        var name = fields.ReadText("name", "payments") ?? "";
        if (name.Length > MaxNameLength || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            fields.Fail("name", $"must have 1 to {MaxNameLength} letters, digits, '-', '_' or '.'.");
        return name;
    }

    private static string ReadTenant(OnCallFields fields)
    {
        var tenant = fields.ReadText("tenant", "demo") ?? "";
        if (tenant.Any(char.IsUpper))
            fields.Warn("tenant", $"has capital letters, but tenant names are case-sensitive. If your tokens use \"{tenant.ToLowerInvariant()}\", use the same spelling here.");
        return tenant;
    }

    private static TimeZoneInfo ReadZone(OnCallFields fields)
    {
        if (fields.Find("zone") is null || fields.ReadText("zone", "Europe/Berlin") is not { } name) return TimeZoneInfo.Utc;
        if (ZoneTime.Find(name, out var problem) is { } zone) return zone;
        fields.Fail("zone", problem);
        return TimeZoneInfo.Utc;
    }

    private static OnCallRotation ReadRotation(OnCallFields fields, TimeZoneInfo zone)
    {
        var entries = fields.ReadList("rotation", MaxPeople);
        if (entries is []) fields.Fail("rotation", "is empty. List the people in rotation order.");
        ImmutableArray<string> people = [.. (entries ?? []).Select((p, i) => fields.ReadText($"rotation entry {i + 1}", p, "ann") ?? "")];
        var start = fields.ReadTime("start") ?? default;
        if (start.Kind != DateTimeKind.Unspecified) fields.Fail("start", "must not have an offset from UTC. Use local time and specify the time zone in 'zone'.");
        var days = DefaultDays;
        if (fields.Find("days") is { } value && (value.ValueKind != JsonValueKind.Number || !value.TryGetInt32(out days) || days is < 1 or > MaxDays))
            fields.Fail("days", $"must be a whole number from 1 to {MaxDays}, without quotes.");
        return new(people, start, days, zone);
    }

    private static ImmutableArray<OnCallShift> ReadShifts(OnCallFields fields, TimeZoneInfo zone)
    {
        var entries = fields.ReadList("shifts", MaxShifts);
        if (entries is []) fields.Warn("shifts", "is empty, so nobody is on call.");
        return [.. (entries ?? []).Select((entry, i) => ReadShift(fields.Enter(entry, $"shift {i + 1}"), zone)).OfType<OnCallShift>()];
    }

    private static OnCallShift? ReadShift(OnCallFields fields, TimeZoneInfo zone)
    {
        if (!fields.CheckObject(ShiftFields)) return null;
        if ((fields.ReadText("person", "ann"), fields.ReadTime("from"), fields.ReadTime("until")) is not ({ } person, { } from, { } until))
            return null;
        try
        {
            var shift = OnCallShift.Of(person, from, until, zone);
            if (shift.Until <= shift.From) fields.Fail("until", "must be later than 'from': this shift ends before it starts.");
            return shift;
        }
        catch (ArgumentException)
        {
            fields.Fail("'from' or 'until' is out of range. Use a year from 2 to 9998.");
            return null;
        }
    }

    private static PagerDutySource ReadPagerDuty(OnCallFields fields)
    {
        var id = fields.ReadText("pagerduty", "PI7DH85") ?? "";
        if (!id.All(char.IsAsciiLetterOrDigit))
            fields.Warn("pagerduty", "does not look like a schedule ID. Use the last part of the schedule's URL.");
        var tokenFile = fields.ReadText("token_file", "/run/secrets/pagerduty-api") ?? "";
        var url = new Uri("https://api.pagerduty.com");
        if (fields.Find("url") is not null && fields.ReadText("url", "https://api.eu.pagerduty.com") is { } text)
        {
            if (Uri.TryCreate(text, UriKind.Absolute, out var given) && (given.Scheme == "https" || (given.Scheme == "http" && given.IsLoopback)))
                url = given;
            else fields.Fail("url", "must be an https URL, such as \"https://api.eu.pagerduty.com\".");
        }

        return new(id, tokenFile, url, ReadPeople(fields));
    }

    private static ImmutableDictionary<string, string> ReadPeople(OnCallFields schedule)
    {
        var people = ImmutableDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase);
        if (schedule.Find("people") is not { } map) return people;
        var fields = schedule.Enter(map, "people");
        if (!fields.CheckObject(known: null)) return people;
        foreach (var entry in map.EnumerateObject())
        {
            if (fields.ReadText(entry.Name, "ann") is not { } subject) continue;
            if (people.TryGetValue(entry.Name.Trim(), out var other) && other != subject)
                fields.Fail(entry.Name, $"conflicts with \"{other}\": email addresses are case-insensitive. Keep one entry.");
            people = people.SetItem(entry.Name.Trim(), subject);
        }

        return people;
    }
}
