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

    private static readonly (string Field, string Kind)[] KindSpecificFields =
        [("start", "rotation"), ("days", "rotation"), ("token_file", "pagerduty"), ("url", "pagerduty"), ("people", "pagerduty")];

    /// <summary>Returns the schedule, or null after recording its errors.</summary>
    public static OnCallSource? Read(OnCallFieldReader fields)
    {
        var errorsBefore = fields.ErrorCount;
        if (!fields.ValidateObject(Fields)) return null;
        var (source, zone) = (new OnCallSource(ReadName(fields), ReadTenant(fields)), ReadZone(fields));
        if (Array.FindAll(Kinds, k => fields.FindField(k) is not null) is not [var kind])
        {
            fields.AddError("specify exactly one of rotation, shifts or pagerduty.");
            return null;
        }

        foreach (var (field, fieldKind) in KindSpecificFields.Where(f => f.Kind != kind && fields.FindField(f.Field) is not null))
            fields.AddFieldWarning(field, $"is ignored: it applies only to {fieldKind}. Remove it.");
        source = kind switch
        {
            "rotation" => source with { Rotation = ReadRotation(fields, zone) },
            "shifts" => source with { Shifts = ReadShifts(fields, zone) },
            _ => source with { PagerDuty = ReadPagerDuty(fields) },
        };
        return fields.ErrorCount == errorsBefore ? source : null;
    }

    private static string ReadName(OnCallFieldReader fields)
    {
        var name = fields.ReadText("name", "payments") ?? "";
        if (name.Length > MaxNameLength || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            fields.AddFieldError("name", $"must have 1 to {MaxNameLength} letters, digits, '-', '_' or '.'.");
        return name;
    }

    private static string ReadTenant(OnCallFieldReader fields)
    {
        var tenant = fields.ReadText("tenant", "demo") ?? "";
        if (tenant.Any(char.IsUpper))
            fields.AddFieldWarning("tenant", $"has capital letters, but tenant names are case-sensitive. If your tokens use \"{tenant.ToLowerInvariant()}\", use the same spelling here.");
        return tenant;
    }

    private static TimeZoneInfo ReadZone(OnCallFieldReader fields)
    {
        if (fields.FindField("zone") is null || fields.ReadText("zone", "Europe/Berlin") is not { } name)
            return TimeZoneInfo.Utc;
        var zone = IanaTimeZoneResolver.FindTimeZone(name, out var problem);
        if (zone is not null) return zone;
        fields.AddFieldError("zone", problem);
        return TimeZoneInfo.Utc;
    }

    private static OnCallRotation ReadRotation(OnCallFieldReader fields, TimeZoneInfo zone)
    {
        var entries = fields.ReadList("rotation", MaxPeople);
        if (entries is []) fields.AddFieldError("rotation", "is empty. List the people in rotation order.");
        ImmutableArray<string> people = [.. (entries ?? []).Select((p, i) => fields.ReadText($"rotation entry {i + 1}", p, "ann") ?? "")];
        var start = fields.ReadTime("start") ?? default;
        if (start.Kind != DateTimeKind.Unspecified)
            fields.AddFieldError("start", "must not include a UTC offset. Use local time and specify the time zone in 'zone'.");
        var days = DefaultDays;
        if (fields.FindField("days") is { } value
            && (value.ValueKind != JsonValueKind.Number || !value.TryGetInt32(out days) || days is < 1 or > MaxDays))
            fields.AddFieldError("days", $"must be a whole number from 1 to {MaxDays}, without quotes.");
        return new(people, start, days, zone);
    }

    private static ImmutableArray<OnCallShift> ReadShifts(OnCallFieldReader fields, TimeZoneInfo zone)
    {
        var entries = fields.ReadList("shifts", MaxShifts);
        if (entries is []) fields.AddFieldWarning("shifts", "is empty, so nobody is on call.");
        return [.. (entries ?? []).Select((entry, i) => ReadShift(fields.CreateChildReader(entry, $"shift {i + 1}"), zone)).OfType<OnCallShift>()];
    }

    private static OnCallShift? ReadShift(OnCallFieldReader fields, TimeZoneInfo zone)
    {
        if (!fields.ValidateObject(ShiftFields)) return null;
        if ((fields.ReadText("person", "ann"), fields.ReadTime("from"), fields.ReadTime("until")) is not ({ } person, { } from, { } until))
            return null;
        try
        {
            var shift = OnCallShift.FromLocalTimes(person, from, until, zone);
            if (shift.Until <= shift.From) fields.AddFieldError("until", "must be later than 'from': this shift ends before it starts.");
            return shift;
        }
        catch (ArgumentException)
        {
            fields.AddError("'from' or 'until' is out of range. Use a year from 2 to 9998.");
            return null;
        }
    }

    private static PagerDutySource ReadPagerDuty(OnCallFieldReader fields)
    {
        var id = fields.ReadText("pagerduty", "PI7DH85") ?? "";
        if (!id.All(char.IsAsciiLetterOrDigit))
            fields.AddFieldWarning("pagerduty", "does not look like a schedule ID. Use the last part of the schedule's URL.");
        var tokenFile = fields.ReadText("token_file", "/run/secrets/pagerduty-api") ?? "";
        var url = new Uri("https://api.pagerduty.com");
        if (fields.FindField("url") is not null && fields.ReadText("url", "https://api.eu.pagerduty.com") is { } text)
        {
            if (Uri.TryCreate(text, UriKind.Absolute, out var parsedUrl)
                && (parsedUrl.Scheme == "https" || (parsedUrl.Scheme == "http" && parsedUrl.IsLoopback)))
                url = parsedUrl;
            else fields.AddFieldError("url", "must be an https URL, such as \"https://api.eu.pagerduty.com\".");
        }

        return new(id, tokenFile, url, ReadPeople(fields));
    }

    private static ImmutableDictionary<string, string> ReadPeople(OnCallFieldReader schedule)
    {
        var people = ImmutableDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase);
        if (schedule.FindField("people") is not { } map)
            return people;
        var fields = schedule.CreateChildReader(map, "people");
        if (!fields.ValidateObject(knownFields: null)) return people;
        foreach (var entry in map.EnumerateObject())
        {
            var subject = fields.ReadText(entry.Name, "ann");
            if (subject is null) continue;
            if (people.TryGetValue(entry.Name.Trim(), out var other) && other != subject)
                fields.AddFieldError(entry.Name, $"conflicts with \"{other}\": email addresses are case-insensitive. Keep one entry.");
            people = people.SetItem(entry.Name.Trim(), subject);
        }

        return people;
    }
}
