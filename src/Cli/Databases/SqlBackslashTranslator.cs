using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Handles the backslash commands of psql and mysql.</summary>
internal static class SqlBackslashTranslator
{
    internal const string Help = """
        \d NAME                 columns, indexes, constraints and triggers of a table; + adds comments and the query of a view
        \dt \di \dv \ds \df     tables, indexes, views, sequences and functions; add a pattern such as order*, or + for sizes
        \l \dn \du \dp \dx      databases, schemas, users, privileges and extensions
        \sf NAME, \sv NAME      definition of a function or view
        \dconfig [PATTERN]      settings
        \conninfo               check the connection
        \copy ... TO 'FILE'     export a table or (QUERY) after an approval, with options such as CSV HEADER
        \copy ... FROM 'FILE'   import rows into a table, with the same options
        \x [on|off]             print one value per line
        """;

    /// <summary>Replaces backslash commands with SQL, for output to a person.</summary>
    internal static string Translate(string text, SqlEngine engine)
    {
        if (SqlScript.IsCheck(new() { Argv = [text.Trim()] }))
            return text;
        return SqlClientCommands.Translate(text, engine)
            ?? throw new CliFailureException(SqlClientCommands.UnknownMessage, ExitCodes.Usage);
    }

    internal static bool IsDescription(string text) => DescribeRegex.IsMatch(text);

    /// <summary>Returns the query for the first table of <c>\d NAME</c>. As with psql, CSV has only the columns, and so has JSON.</summary>
    internal static string SelectColumns(string text, SqlEngine engine) =>
        SqlClientCommands.Translate(text, engine) is { } sql ? SqlScript.SplitText(sql, engine)[0] : text;

    /// <summary>Returns whether output is expanded after the line, or null if it is not <c>\x</c>.</summary>
    internal static bool? ReadExpanded(string line, bool current) => line.Trim().TrimEnd(';').Split(' ', StringSplitOptions.RemoveEmptyEntries) switch
    {
        [@"\x"] => !current,
        [@"\x", "on"] => true,
        [@"\x", "off" or "auto"] => false,
        _ => null,
    };

    /// <summary>Returns whether a script asks for one value per line, with <c>\x</c>, <c>\gx</c> or <c>\G</c>.</summary>
    internal static bool IsExpanded(string text) => text.TrimEnd().TrimEnd(';') is [.., '\\', 'G'] or [.., '\\', 'g', 'x']
        || text.Split('\n').Any(line => ReadExpanded(line, current: false) == true);

    private static BoundedRegex DescribeRegex => field ??= new(@"\A\s*\\d\+? +[^\s*?].*\s*\z", RegexOptions.ExplicitCapture);
}
