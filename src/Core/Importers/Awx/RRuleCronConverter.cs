namespace Cavra.Actors.Importers.Awx;

/// <summary>Converts the parts of an iCalendar RRULE to cron fields. The conversion fails if a part has no exact cron equivalent.</summary>
internal sealed class RRuleCronConverter
{
    private static readonly string[] DayCodes = ["SU", "MO", "TU", "WE", "TH", "FR", "SA"];

    private readonly Dictionary<string, string> _rule;
    private readonly DateTime _start;
    private readonly int _interval;
    private string _minutes, _hours, _days = "*", _months = "*", _weekdays = "*";

    private RRuleCronConverter(Dictionary<string, string> rule, DateTime start)
    {
        (_rule, _start) = (rule, start);
        _interval = int.TryParse(rule.GetValueOrDefault("INTERVAL", "1"), CultureInfo.InvariantCulture, out var interval) ? interval : 0;
        (_minutes, _hours) = (FormatNumber(start.Minute), FormatNumber(start.Hour));
    }

    /// <summary>The cron expression. It starts with a seconds field only if the second is not 0.</summary>
    internal string Expression => $"{(_start.Second == 0 ? "" : $"{FormatNumber(_start.Second)} ")}{_minutes} {_hours} {_days} {_months} {_weekdays}";

    /// <summary>Whether a date must match both the day-of-month and the day-of-week field.</summary>
    internal bool RequiresBothDayFields => _days != "*" && _weekdays != "*";

    /// <summary>Converts a rule to cron fields, or returns null if no cron expression has the same run times.</summary>
    internal static RRuleCronConverter? FromRule(Dictionary<string, string> rule, DateTime start)
    {
        var fields = new RRuleCronConverter(rule, start);
        return fields._interval > 0 && fields.TryConvert() ? fields : null;
    }

    private bool TryConvert() => _rule.GetValueOrDefault("FREQ") switch
    {
        "MINUTELY" when _interval % 60 == 0 => TryConvertHourly(_interval / 60),
        "MINUTELY" => TryConvertMinutely() && TrySetWeekdays() && TrySetDaysOfMonth() && TrySetMonths(),
        "HOURLY" => TryConvertHourly(_interval),
        "DAILY" => _interval == 1 && TrySetTimeOfDay() && TrySetWeekdays() && TrySetDaysOfMonth() && TrySetMonths(),
        "WEEKLY" => _interval == 1 && TrySetTimeOfDay() && TryConvertWeekly() && TrySetMonths(),
        "MONTHLY" => TrySetTimeOfDay() && TryConvertMonthly(),
        "YEARLY" => _interval == 1 && TrySetTimeOfDay() && TryConvertYearly(),
        _ => false,
    };

    private bool TryConvertMinutely()
    {
        if (60 % _interval != 0 || (_interval > 1 && HasPart("BYMINUTE"))) return false;
        _minutes = HasPart("BYMINUTE") ? "" : FormatStepField(_start.Minute, _interval, 0, 59);
        _hours = "*";
        return (!HasPart("BYMINUTE") || TryGetNumberList("BYMINUTE", 0, 59, out _minutes))
            && (!HasPart("BYHOUR") || TryGetNumberList("BYHOUR", 0, 23, out _hours));
    }

    private bool TryConvertHourly(int interval)
    {
        if (24 % interval != 0 || (interval > 1 && HasPart("BYHOUR"))) return false;
        _hours = FormatStepField(_start.Hour, interval, 0, 23);
        return (!HasPart("BYHOUR") || TryGetNumberList("BYHOUR", 0, 23, out _hours))
            && (!HasPart("BYMINUTE") || TryGetNumberList("BYMINUTE", 0, 59, out _minutes))
            && TrySetWeekdays() && TrySetDaysOfMonth() && TrySetMonths();
    }

    private bool TrySetTimeOfDay() =>
        (!HasPart("BYMINUTE") || TryGetNumberList("BYMINUTE", 0, 59, out _minutes))
            && (!HasPart("BYHOUR") || TryGetNumberList("BYHOUR", 0, 23, out _hours));

    private bool TryConvertWeekly()
    {
        if (HasPart("BYMONTHDAY")) return false;
        _weekdays = FormatNumber((int)_start.DayOfWeek);
        return !HasPart("BYDAY") || TrySetWeekdays();
    }

    private bool TryConvertMonthly()
    {
        if (12 % _interval != 0 || (_interval > 1 && HasPart("BYMONTH"))) return false;
        _months = FormatStepField(_start.Month, _interval, 1, 12);
        return TrySetDayFields() && (!HasPart("BYMONTH") || TrySetMonths());
    }

    private bool TryConvertYearly()
    {
        // Without BYMONTH, an ordinal such as "second Sunday" counts from the start of the year, which cron cannot express.
        var isYearRelative = !HasPart("BYMONTH") && HasPart("BYDAY");
        var isOneMonth = HasPart("BYMONTH") && !_rule["BYMONTH"].Contains(',', StringComparison.Ordinal);
        if ((isYearRelative && GetDayOrdinal() is not null) || (HasPart("BYSETPOS") && !isOneMonth)) return false;
        if (!HasPart("BYMONTH") && !HasPart("BYDAY") && !HasPart("BYMONTHDAY")) _months = FormatNumber(_start.Month);
        return TrySetDayFields() && (!HasPart("BYMONTH") || TrySetMonths());
    }

    private bool TrySetDayFields()
    {
        if (!HasPart("BYDAY") && !HasPart("BYMONTHDAY"))
        {
            _days = FormatNumber(_start.Day);
            return !HasPart("BYSETPOS");
        }

        if (!HasPart("BYSETPOS") && GetDayOrdinal() is null) return TrySetWeekdays() && TrySetDaysOfMonth();
        if (HasPart("BYMONTHDAY") || !HasPart("BYDAY")) return false;
        return HasPart("BYSETPOS")
            ? TryConvertSetPosition(_rule["BYSETPOS"], [.. _rule["BYDAY"].Split(',')])
            : TrySetNthWeekday(GetDayOrdinal()!, _rule["BYDAY"][^2..]);
    }

    /// <summary>Converts BYSETPOS, which selects the nth occurrence of a set of weekdays in a month.</summary>
    private bool TryConvertSetPosition(string position, HashSet<string> days)
    {
        if (days.Count == 1) return TrySetNthWeekday(position, days.First());
        if (position is not ("1" or "-1") || !days.IsSubsetOf(DayCodes)) return false;
        if (days.Count == 7) _days = position == "1" ? "1" : "L";
        // In cron, `1W` and `LW` mean the weekday nearest the first or last day, and never cross into another month.
        else if (days.Count == 5 && !days.Contains("SA") && !days.Contains("SU")) _days = position == "1" ? "1W" : "LW";
        else return false;
        return true;
    }

    private bool TrySetNthWeekday(string position, string day)
    {
        if (Array.IndexOf(DayCodes, day) is not (>= 0 and var dayNumber))
            return false;
        var ordinal = position.TrimStart('+');
        if (ordinal is not ("1" or "2" or "3" or "4" or "5" or "-1")) return false;
        _weekdays = ordinal == "-1" ? $"{dayNumber}L" : $"{dayNumber}#{ordinal}";
        return true;
    }

    /// <summary>Returns the ordinal prefix of a single BYDAY value, such as the 2 in <c>2TU</c>, or null if there is none.</summary>
    private string? GetDayOrdinal() =>
        _rule.GetValueOrDefault("BYDAY") is { Length: > 2 } day && !day.Contains(',', StringComparison.Ordinal) ? day[..^2] : null;

    private bool TrySetWeekdays()
    {
        if (!HasPart("BYDAY")) return !HasPart("BYSETPOS");
        var days = _rule["BYDAY"].Split(',').Select(d => Array.IndexOf(DayCodes, d)).Distinct().Order().ToList();
        _weekdays = days.Count == 7 ? "*" : string.Join(',', days);
        return days[0] >= 0 && !HasPart("BYSETPOS");
    }

    private bool TrySetDaysOfMonth()
    {
        if (!HasPart("BYMONTHDAY")) return true;
        _days = "L";
        return _rule["BYMONTHDAY"] == "-1" || TryGetNumberList("BYMONTHDAY", 1, 31, out _days);
    }

    private bool TrySetMonths() => !HasPart("BYMONTH") || TryGetNumberList("BYMONTH", 1, 12, out _months);

    private bool HasPart(string part) => _rule.ContainsKey(part);

    private bool TryGetNumberList(string part, int min, int max, out string field)
    {
        field = _rule[part];
        return field.Split(',').All(n =>
            int.TryParse(n, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max);
    }

    /// <summary>Returns a cron field that selects every nth value, aligned with the start value.</summary>
    private static string FormatStepField(int start, int interval, int min, int max)
    {
        if (interval == 1) return "*";
        var first = ((start - min) % interval) + min;
        return first + interval > max ? FormatNumber(first) : first == min ? $"*/{interval}" : $"{first}-{max}/{interval}";
    }

    private static string FormatNumber(int number) => number.ToString(CultureInfo.InvariantCulture);
}
