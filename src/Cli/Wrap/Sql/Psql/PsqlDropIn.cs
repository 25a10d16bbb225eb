using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Sql.Connections;

namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>Translates a call of psql, which then behaves like <c>psql -X -1 -v ON_ERROR_STOP=1</c>.</summary>
internal static partial class PsqlDropIn
{
    internal const int ConnectionExitCode = 2;

    private static readonly ClientSyntax ConnectionSyntax = new(PostgresConnectionOptions.Table);

    // It also has the options that are refused, so that their values are not taken for the database.
    private static readonly ClientSyntax Syntax = new(PostgresConnectionOptions.Table + """
        c,command= f,file= l,list v,set= variable= X,no-psqlrc 1,single-transaction a,echo-all e,echo-queries n,no-readline o,output= q,quiet
        A,no-align csv F,field-separator= P,pset= R,record-separator= t,tuples-only x,expanded z,field-separator-zero 0,record-separator-zero
        b,echo-errors E,echo-hidden L,log-file= s,single-step S,single-line H,html T,table-attr=
        """);

    internal static bool IsOffline(string[] words) =>
        words is ["--version" or "-V" or "-?", ..] || (words is [var first, ..] && first.StartsWith("--help", StringComparison.Ordinal));

    internal static async Task<WrappedCall> TranslateAsync(CallContext context, string[] words)
    {
        var arguments = Syntax.Parse(words);
        var connection = new PostgresConnectionOptions(context.Console, arguments);
        var address = connection.ToAddress();
        var database = await DatabaseSelector.SelectAsync(context, arguments.Has("list") ? address with { DefaultName = null } : address, "psql", words);

        var session = new PsqlSession(context);
        session.Variables.Set("DBNAME", DatabaseAddress.FromUrl(database.Url)!.Name);
        session.Variables.Set("HOST", address.Host);
        session.Variables.Set("PORT", address.Port?.ToString(CultureInfo.InvariantCulture));
        session.Variables.Set("USER", connection.User);
        foreach (var option in arguments.Options.Where(option => !ConnectionSyntax.IsKnown(option.Name)))
            ApplyOption(session, option);
        AddSettings(context.Console, session, connection.ServerOptions);

        var actions = arguments.Options.FindAll(option => option.Name is "command" or "file" or "list");
        if (actions.Count == 0 && context.Console.CanPrompt)
            await SqlCall.RunPromptAsync(context, database);
        if (actions.Count == 0 && context.Console.HasPipedInput())
            await PsqlScriptReader.ReadFileAsync(session, "-", name: null);
        foreach (var action in actions)
            await ReadActionAsync(session, action);
        session.Script.Complete(commits: arguments.Has("single-transaction"));
        return await new SqlCall(context, database, session.Script).CreateAsync(ConnectionExitCode);
    }

    [GeneratedRegex(@"\G\s*(-c\s*|--)(?<name>[\w.-]+)=(?<value>(\\.|[^\s\\])*)\s*", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SettingRegex();

    [GeneratedRegex(@"\\(?<character>.)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex EscapeRegex();

    private static void ApplyOption(PsqlSession session, ClientOption option)
    {
        var assignment = option.Value?.Split('=', 2) ?? [];
        switch (option.Name)
        {
            case "command" or "file" or "list" or "no-psqlrc" or "single-transaction" or "no-readline":
                break;
            case "set" or "variable":
                session.Variables.Set(assignment[0], assignment.ElementAtOrDefault(1));
                break;
            case "quiet":
                session.Variables.Set("QUIET", "on");
                break;
            case "echo-all" or "echo-queries":
                session.Variables.Set("ECHO", option.Name["echo-".Length..]);
                break;
            case "output":
                session.Redirect(option.Value);
                break;
            case "pset":
                session.Format = session.Format.Apply(assignment[0], assignment.ElementAtOrDefault(1)).Format;
                break;
            default:
                session.Format = ApplyFormatOption(session.Format, option);
                break;
        }
    }

    private static PsqlFormat ApplyFormatOption(PsqlFormat format, ClientOption option) => option.Name switch
    {
        "no-align" => format with { Name = "unaligned" },
        "csv" => format with { Name = "csv" },
        "tuples-only" => format with { HasOnlyTuples = true },
        "expanded" => format with { IsExpanded = true },
        "field-separator" => format with { FieldSeparator = option.Value! },
        "field-separator-zero" => format with { FieldSeparator = "\0" },
        "record-separator" => format with { RecordSeparator = option.Value! },
        "record-separator-zero" => format with { RecordSeparator = "\0" },
        _ => throw ClientScript.Refuse($"the option {option.Title}"),
    };

    /// <summary>The worker has its own connection, so the settings of this one become statements.</summary>
    private static void AddSettings(CliContext console, PsqlSession session, string? serverOptions)
    {
        if (console.GetVariable("PGCLIENTENCODING")?.ToUpperInvariant() is not (null or "UTF8" or "UTF-8" or "AUTO"))
            throw ClientScript.Refuse("a PGCLIENTENCODING other than UTF8");
        var settings = SettingRegex().Matches(serverOptions ?? "");
        if (settings.Sum(setting => setting.Length) != (serverOptions?.Length ?? 0))
            throw ClientScript.Refuse("this value of PGOPTIONS", "Use only -c NAME=VALUE.");
        foreach (Match setting in settings)
        {
            var name = setting.Groups["name"].Value.Replace('-', '_').ToLowerInvariant();
            AddSetting(session, name, EscapeRegex().Replace(setting.Groups["value"].Value, "${character}"));
        }

        if (console.GetVariable("PGTZ") is { } zone)
            AddSetting(session, "timezone", zone);
        if (console.GetVariable("PGDATESTYLE") is { } style)
            AddSetting(session, "datestyle", style);
    }

    private static void AddSetting(PsqlSession session, string name, string value)
    {
        if (name == "default_transaction_read_only")
        {
            session.Script.IsReadOnly = PsqlFormat.ParseBoolean(name, value);
            return;
        }

        // A setting with a dot belongs to an application, which can pass a user's identity or a token in it.
        session.Script.IsPrivate |= name.Contains('.', StringComparison.Ordinal);
        var values = name == "search_path" ? value.Split(',', StringSplitOptions.TrimEntries).Select(ReadSchemaName) : [value];
        session.AddSetting($"SET {name} = {string.Join(", ", values.Select(PsqlVariables.QuoteLiteral))}");

        static string ReadSchemaName(string text) => text is ['"', .., '"'] ? text[1..^1] : text.ToLowerInvariant();
    }

    /// <summary>The text of <c>-c</c> is either SQL without variables, or one backslash command.</summary>
    private static async Task ReadActionAsync(PsqlSession session, ClientOption action)
    {
        var text = action.Value ?? @"\l";
        if (action.Name == "file")
        {
            await PsqlScriptReader.ReadFileAsync(session, text, text == "-" ? "<stdin>" : text);
            return;
        }

        if (!text.StartsWith('\\'))
        {
            session.AddEcho("all", text);
            session.AddEcho("queries", text);
            session.AddSql(text, PsqlPlace.Command);
            return;
        }

        session.AddEcho("all", text[1..]);
        var command = PsqlCommand.Parse(text, session.Variables);
        if (!command.IsQuit)
            await new PsqlCommandRunner(session, PsqlPlace.Command).RunAsync(command);
    }
}
