namespace Cavra.Actors.Importers.Awx;

/// <summary>Converts the parts of an iCalendar RRULE to cron fields. The conversion fails if a part has no exact cron equivalent.</summary>
internal sealed class CronFields
{
    private static readonly string[] Days = ["SU", "MO", "TU", "WE", "TH", "FR", "SA"];

    private readonly Dictionary<string, string> _rule;
    private readonly DateTime _start;
    private readonly int _interval;
    private string _minutes, _hours, _days = "*", _months = "*", _weekdays = "*";

    private CronFields(Dictionary<string, string> rule, DateTime start)
    {
        (_rule, _start) = (rule, start);
        _interval = int.TryParse(rule.GetValueOrDefault("INTERVAL", "1"), CultureInfo.InvariantCulture, out var interval) ? interval : 0;
        (_minutes, _hours) = (Text(start.Minute), Text(start.Hour));
    }

    /// <summary>The cron expression. It starts with a seconds field only if the second is not 0.</summary>
    internal string Line => $"{(_start.Second == 0 ? "" : $"{Text(_start.Second)} ")}{_minutes} {_hours} {_days} {_months} {_weekdays}";

    /// <summary>Whether a date must match both the day-of-month and the day-of-week field.</summary>
    internal bool IsBoth => _days != "*" && _weekdays != "*";

    /// <summary>Converts a rule to cron fields, or returns null if no cron expression has the same run times.</summary>
    internal static CronFields? Of(Dictionary<string, string> rule, DateTime start)
    {
        var fields = new CronFields(rule, start);
        return fields._interval > 0 && fields.Read() ? fields : null;
    }

    private bool Read() => _rule.GetValueOrDefault("FREQ") switch
    {
        "MINUTELY" when _interval % 60 == 0 => Hourly(_interval / 60),
        "MINUTELY" => Minutely() && Weekdays() && MonthDays() && Months(),
        "HOURLY" => Hourly(_interval),
        "DAILY" => _interval == 1 && Times() && Weekdays() && MonthDays() && Months(),
        "WEEKLY" => _interval == 1 && Times() && Weekly() && Months(),
        "MONTHLY" => Times() && Monthly(),
        "YEARLY" => _interval == 1 && Times() && Yearly(),
        _ => false,
    };

    private bool Minutely()
    {
        if (60 % _interval != 0 || (_interval > 1 && Has("BYMINUTE"))) return false;
        _minutes = Has("BYMINUTE") ? "" : Steps(_start.Minute, _interval, 0, 59);
        _hours = "*";
        return (!Has("BYMINUTE") || List("BYMINUTE", 0, 59, out _minutes)) && (!Has("BYHOUR") || List("BYHOUR", 0, 23, out _hours));
    }

    private bool Hourly(int interval)
    {
        if (24 % interval != 0 || (interval > 1 && Has("BYHOUR"))) return false;
        _hours = Steps(_start.Hour, interval, 0, 23);
        return (!Has("BYHOUR") || List("BYHOUR", 0, 23, out _hours)) && (!Has("BYMINUTE") || List("BYMINUTE", 0, 59, out _minutes))
            && Weekdays() && MonthDays() && Months();
    }

    private bool Times() =>
        (!Has("BYMINUTE") || List("BYMINUTE", 0, 59, out _minutes)) && (!Has("BYHOUR") || List("BYHOUR", 0, 23, out _hours));

    private bool Weekly()
    {
        if (Has("BYMONTHDAY")) return false;
        _weekdays = Text((int)_start.DayOfWeek);
        return !Has("BYDAY") || Weekdays();
    }

    private bool Monthly()
    {
        if (12 % _interval != 0 || (_interval > 1 && Has("BYMONTH"))) return false;
        _months = Steps(_start.Month, _interval, 1, 12);
        return DaysOfMonth() && (!Has("BYMONTH") || Months());
    }

    private bool Yearly()
    {
        // Without BYMONTH, an ordinal such as "second Sunday" counts from the start of the year, which cron cannot express.
        var isOfYear = !Has("BYMONTH") && Has("BYDAY");
        var isOneMonth = Has("BYMONTH") && !_rule["BYMONTH"].Contains(',', StringComparison.Ordinal);
        if ((isOfYear && Ordinal() is not null) || (Has("BYSETPOS") && !isOneMonth)) return false;
        if (!Has("BYMONTH") && !Has("BYDAY") && !Has("BYMONTHDAY")) _months = Text(_start.Month);
        return DaysOfMonth() && (!Has("BYMONTH") || Months());
    }

    private bool DaysOfMonth()
    {
        if (!Has("BYDAY") && !Has("BYMONTHDAY"))
        {
            _days = Text(_start.Day);
            return !Has("BYSETPOS");
        }

        if (!Has("BYSETPOS") && Ordinal() is null) return Weekdays() && MonthDays();
        if (Has("BYMONTHDAY") || !Has("BYDAY")) return false;
        return Has("BYSETPOS") ? SetPosition(_rule["BYSETPOS"], [.. _rule["BYDAY"].Split(',')]) : Place(Ordinal()!, _rule["BYDAY"][^2..]);
    }

    /// <summary>Converts BYSETPOS, which selects the nth occurrence of a set of weekdays in a month.</summary>
    private bool SetPosition(string position, HashSet<string> days)
    {
        if (days.Count == 1) return Place(position, days.First());
        if (position is not ("1" or "-1") || !days.IsSubsetOf(Days)) return false;
        if (days.Count == 7) _days = position == "1" ? "1" : "L";
        // In cron, `1W` and `LW` mean the weekday nearest the first or last day, and never cross into another month.
        else if (days.Count == 5 && !days.Contains("SA") && !days.Contains("SU")) _days = position == "1" ? "1W" : "LW";
        else return false;
        return true;
    }

    private bool Place(string position, string day)
    {
        if (Array.IndexOf(Days, day) is not (>= 0 and var number)) return false;
        var place = position.TrimStart('+');
        if (place is not ("1" or "2" or "3" or "4" or "5" or "-1")) return false;
        _weekdays = place == "-1" ? $"{number}L" : $"{number}#{place}";
        return true;
    }

    /// <summary>Returns the ordinal prefix of a single BYDAY value, such as the 2 in <c>2TU</c>, or null if there is none.</summary>
    private string? Ordinal() =>
        _rule.GetValueOrDefault("BYDAY") is { Length: > 2 } day && !day.Contains(',', StringComparison.Ordinal) ? day[..^2] : null;

    private bool Weekdays()
    {
        if (!Has("BYDAY")) return !Has("BYSETPOS");
        var days = _rule["BYDAY"].Split(',').Select(d => Array.IndexOf(Days, d)).Distinct().Order().ToList();
        _weekdays = days.Count == 7 ? "*" : string.Join(',', days);
        return days[0] >= 0 && !Has("BYSETPOS");
    }

    private bool MonthDays()
    {
        if (!Has("BYMONTHDAY")) return true;
        _days = "L";
        return _rule["BYMONTHDAY"] == "-1" || List("BYMONTHDAY", 1, 31, out _days);
    }

    private bool Months() => !Has("BYMONTH") || List("BYMONTH", 1, 12, out _months);

    private bool Has(string part) => _rule.ContainsKey(part);

    private bool List(string part, int least, int most, out string field)
    {
        field = _rule[part];
        return field.Split(',').All(n =>
            int.TryParse(n, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most);
    }

    /// <summary>Returns a cron field that selects every nth value, aligned with the start value.</summary>
    private static string Steps(int start, int interval, int least, int most)
    {
        if (interval == 1) return "*";
        var first = ((start - least) % interval) + least;
        return first + interval > most ? Text(first) : first == least ? $"*/{interval}" : $"{first}-{most}/{interval}";
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
