using System.Text.RegularExpressions;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The psql meta-commands and sqlite3 dot-commands that only show information or change the output format.</summary>
internal static partial class SqlMetaCommandValidator
{
    /// <summary>
    /// Returns whether the whole text is a single read-only meta-command. Backticks, variables, pipes and chained commands are rejected.
    /// </summary>
    public static bool IsReadOnly(string text, SqlDialect dialect) =>
        (dialect.Has(SqlTokenRules.MetaCommands) && PsqlMetaCommandRegex().IsMatch(text))
        || (dialect.Has(SqlTokenRules.DotCommands) && SqliteDotCommandRegex().IsMatch(text));

    [GeneratedRegex(
        """\A\\(l|list|x|a|t|z|timing|conninfo|sf|sv|dconfig|drds|dRp|dRs|des|det|dew|ddp|d[abcCdDfgLnopPTuxXy]|d[Eimstv]{0,6})S?\+?( +[A-Za-z0-9_.*?"]+)?;? *\z""",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex PsqlMetaCommandRegex();

    [GeneratedRegex(
        @"\A\.(tables|schema|fullschema|indexes|indices|databases|dbinfo|dump|headers|header|mode|width|timer|timeout)( +[A-Za-z0-9_%]+)* *\z",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex SqliteDotCommandRegex();
}
