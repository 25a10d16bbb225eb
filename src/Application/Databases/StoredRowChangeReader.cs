using System.Text.RegularExpressions;
using Cavra.Actors.Databases;

namespace Cavra.Actors.Application.Databases;

/// <summary>Adds the fields to a stored table of changed rows that has them only in its title. Results are encrypted, so no migration can.</summary>
public static class StoredRowChangeReader
{
    private static BoundedRegex RowTitleRegex => field ??= new(
        @"^(?<table>.*): (?<count>[0-9]{1,9}) (?<action>delete|update|insert)e?d(?<others> by others since)?\z",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture);

    public static SqlResultTable AddRowChange(SqlResultTable table)
    {
        if (table is not { Title: { } title, Change: null, IsSummary: false })
            return table;
        if (RowTitleRegex.Match(title) is not { Success: true, Groups: var parts })
            return table with { IsSummary = title == "Changed rows" };
        var count = int.Parse(parts["count"].Value, CultureInfo.InvariantCulture);
        return table with { Change = new(parts["table"].Value, parts["action"].Value, count, parts["others"].Success) };
    }
}
