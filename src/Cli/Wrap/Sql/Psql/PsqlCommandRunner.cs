using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>Applies a backslash command to the session. Commands that need a result before the script has ended are refused.</summary>
internal sealed class PsqlCommandRunner(PsqlSession session, PsqlPlace place)
{
    private readonly ClientOutput _output = session.Script.Output;

    internal async Task RunAsync(PsqlCommand command)
    {
        var arguments = command.Arguments;
        var first = arguments.FirstOrDefault();
        switch (command.Name)
        {
            case "set" or "unset" when first is not null:
                session.Variables.Set(first, command.Name == "set" ? string.Concat(arguments.Skip(1)) : null);
                break;
            case "echo" or "qecho" or "warn":
                Echo(command.Name, arguments);
                break;
            case "pset" when first is not null:
                SetFormat(first, arguments.ElementAtOrDefault(1));
                break;
            case "a":
                SetFormat("format", session.Format.Name == "aligned" ? "unaligned" : "aligned");
                break;
            case "t" or "x":
                SetFormat(command.Name, first?.TrimEnd(';'));
                break;
            case "f":
                SetFormat("fieldsep", first);
                break;
            case "timing":
                session.AddMessage(first is null || PsqlFormat.ParseBoolean("timing", first) ? "Timing is on." : "Timing is off.");
                break;
            case "o" or "out":
                session.Redirect(first?.TrimEnd(';'));
                break;
            case "i" or "include" or "ir" or "include_relative" when first is not null:
                await IncludeAsync(first.TrimEnd(';'), isRelative: command.Name is "ir" or "include_relative");
                break;
            case "c" or "connect":
                Connect(arguments);
                break;
            case "copy":
                session.AddCopy(command.Text, place);
                break;
            default:
                Describe(command);
                break;
        }
    }

    private void Echo(string name, List<string> arguments)
    {
        var text = arguments is ["-n", .. var rest] ? string.Join(' ', rest) : string.Join(' ', arguments) + "\n";
        Action<string> write = name switch
        {
            "qecho" => _output.WriteResult,
            "warn" => _output.WriteError,
            _ => _output.Write,
        };
        session.Script.AddAction(() => write(text));
    }

    private void SetFormat(string option, string? value)
    {
        var (format, message) = session.Format.Apply(option, value);
        session.Format = format;
        session.AddMessage(message);
    }

    private Task IncludeAsync(string file, bool isRelative)
    {
        var path = Path.Combine(isRelative ? place.Directory : "", session.ExpandHome(file));
        return PsqlScriptReader.ReadFileAsync(session, path, path);
    }

    /// <summary>A new connection would lose the settings of earlier statements.</summary>
    private void Connect(List<string> arguments)
    {
        var database = session.Variables.Find("DBNAME");
        var hasStatements = session.Script.SentEntries.Count() > session.SettingCount;
        if (arguments is not [var name] || name.TrimEnd(';').Trim('"') != database || hasStatements)
            throw ClientScript.Refuse("a new connection", "Use one call for each database, and name it with -d.");
        session.AddMessage($"You are now connected to database \"{database}\" as user \"{session.Variables.Find("USER")}\".");
    }

    private void Describe(PsqlCommand command)
    {
        var line = $@"\{command.Name} {string.Join(' ', command.Arguments)}".TrimEnd();
        if (command.Name is "g" or "gx" || SqlClientCommands.Translate(line, session.Script.Engine) is not { } sql)
            throw ClientScript.Refuse($@"this use of \{command.Name}", FindAdvice(command.Name));
        session.AddSql(sql, place);
    }

    private static string FindAdvice(string command) => command switch
    {
        "gset" => """An approval covers only SQL that is known. Get the value first, and pass it on: psql -v id="$(psql -Atc 'QUERY')" -f FILE""",
        "gexec" => "An approval covers only SQL that is known. Have the query end each statement with a semicolon, and run: psql -Atc 'QUERY' | psql",
        _ => "Use SQL or the shell instead, with one call for each result that you need.",
    };
}
