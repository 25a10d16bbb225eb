using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Recognizes the SQL that is labelled as destroying data.</summary>
public static class SqlDataLossDetector
{
    private static readonly string[] DestructiveKinds =
        [SqlStatementClassifier.DropDatabase, SqlStatementClassifier.Truncate, SqlStatementClassifier.Delete, SqlStatementClassifier.UpdateAll];

    public static bool DestroysData(string sql, SqlEngine engine)
    {
        var kinds = new HashSet<string>(StringComparer.Ordinal);
        SqlStatementClassifier.CollectStatementKinds(sql, engine.Dialect, kinds);
        return DestroysData(kinds, [sql]);
    }

    /// <param name="kinds">The kinds of statement that the texts contain.</param>
    internal static bool DestroysData(IReadOnlySet<string> kinds, IEnumerable<string> texts) =>
        kinds.Overlaps(DestructiveKinds) || (kinds.Contains(SqlStatementClassifier.Drop) && texts.Any(text => DropRegex.IsMatch(text)));

    private static BoundedRegex DropRegex => field ??= new(
        @"\bdrop\s+(?!(index|constraint|not|default|trigger|view|function|procedure|policy|rule|role|user|identity|foreign|primary|key|check)\b)",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, limitMs: 5000);
}
