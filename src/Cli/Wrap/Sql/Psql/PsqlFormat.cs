namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>psql's printing options at one point of a script.</summary>
internal sealed record PsqlFormat
{
    /// <summary><c>aligned</c>, <c>unaligned</c> or <c>csv</c>.</summary>
    internal string Name { get; init; } = "aligned";

    internal bool HasOnlyTuples { get; init; }

    internal bool IsExpanded { get; init; }

    internal bool HasFooter { get; init; } = true;

    internal string Null { get; init; } = "";

    internal string FieldSeparator { get; init; } = "|";

    internal string RecordSeparator { get; init; } = "\n";

    internal string CsvSeparator { get; init; } = ",";

    /// <exception cref="CliFailureException">The text is no Boolean value.</exception>
    internal static bool ParseBoolean(string name, string text) => text.ToLowerInvariant() switch
    {
        "on" or "true" or "t" or "yes" or "y" or "1" => true,
        "off" or "false" or "f" or "no" or "n" or "0" => false,
        _ => throw ClientScript.Refuse($"this value of {name}", "Use on or off."),
    };

    /// <summary>Applies <c>\pset</c>. Returns the new format, and the line that psql prints unless it is quiet.</summary>
    internal (PsqlFormat Format, string? Message) Apply(string option, string? value)
    {
        var format = Change(option, value);
        var message = option switch
        {
            "format" => $"Output format is {format.Name}.",
            "x" or "expanded" or "vertical" => $"Expanded display is {(value == "auto" ? "used automatically" : FormatState(format.IsExpanded))}.",
            "t" or "tuples_only" when value is null => $"Tuples only is {FormatState(format.HasOnlyTuples)}.",
            "footer" when value is null => $"Default footer is {FormatState(format.HasFooter)}.",
            "null" => $"Null display is \"{format.Null}\".",
            "fieldsep" => $"Field separator is \"{format.FieldSeparator}\".",
            "fieldsep_zero" => "Field separator is zero byte.",
            "recordsep" when format.RecordSeparator == "\n" => "Record separator is <newline>.",
            "recordsep" => $"Record separator is \"{format.RecordSeparator}\".",
            "recordsep_zero" => "Record separator is zero byte.",
            "csv_fieldsep" => $"Field separator for CSV is \"{format.CsvSeparator}\".",
            "pager" => value is null or "off" or "0" ? "Pager usage is off." : "Pager is used for long output.",
            "border" => "Border style is 1.",
            _ => null,
        };
        return (format, message);
    }

    private static string FormatState(bool isOn) => isOn ? "on" : "off";

    private static bool Toggle(string option, string? value, bool current) => value is null ? !current : ParseBoolean(option, value);

    /// <summary>Automatic expansion depends on a terminal's width, so it is off for a script.</summary>
    private PsqlFormat Change(string option, string? value) => option switch
    {
        "format" when value is null or "aligned" or "unaligned" or "csv" => this with { Name = value ?? Name },
        "x" or "expanded" or "vertical" => this with { IsExpanded = value != "auto" && Toggle(option, value, IsExpanded) },
        "t" or "tuples_only" => this with { HasOnlyTuples = Toggle(option, value, HasOnlyTuples) },
        "footer" => this with { HasFooter = Toggle(option, value, HasFooter) },
        "null" => this with { Null = value ?? Null },
        "fieldsep" => this with { FieldSeparator = value ?? FieldSeparator },
        "fieldsep_zero" => this with { FieldSeparator = "\0" },
        "recordsep" => this with { RecordSeparator = value ?? RecordSeparator },
        "recordsep_zero" => this with { RecordSeparator = "\0" },
        "csv_fieldsep" when value is [_] => this with { CsvSeparator = value },
        "pager" => this,
        "border" when value is null or "1" => this,
        _ => throw ClientScript.Refuse($"the printing option {option} {value}".TrimEnd(), "Use the aligned, unaligned or CSV format."),
    };
}
