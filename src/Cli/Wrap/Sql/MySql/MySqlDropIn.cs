using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Sql.Connections;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;

namespace Cavra.Actors.Cli.Wrap.Sql.MySql;

/// <summary>Translates a call of mysql or mariadb.</summary>
internal static partial class MySqlDropIn
{
    /// <summary>The options that affect only the connection, or the client's prompt.</summary>
    private const string IgnoredTable = MySqlConnectionOptions.Table + """
        D,database= A,no-auto-rehash auto-rehash skip-auto-rehash disable-auto-rehash b,no-beep n,unbuffered q,quick w,wait c,comments
        skip-comments pager? no-pager skip-pager disable-pager prompt= reconnect skip-reconnect disable-reconnect local-infile? binary-mode

        """;

    private static readonly ClientSyntax IgnoredSyntax = new(IgnoredTable);

    private static readonly ClientSyntax Syntax = new(IgnoredTable + """
        e,execute= B,batch s,silent r,raw t,table E,vertical N,skip-column-names disable-column-names column-names delimiter= init-command=
        default-character-set= v,verbose f,force H,html X,xml U,safe-updates login-path= tee=
        """);

    internal static bool IsOffline(string[] words) => words is ["--version" or "-V" or "--help" or "-?" or "-I" or "--print-defaults"];

    internal static async Task<WrappedCall> TranslateAsync(CallContext context, string program, string[] words)
    {
        var console = context.Console;
        var arguments = MySqlConnectionOptions.AddOptionFiles(console, Syntax.Parse(words), "mysql", "mariadb-client");
        var address = MySqlConnectionOptions.ToAddress(console, arguments, arguments.Operands.FirstOrDefault() ?? arguments.Find("database"));
        var script = new ClientScript(context, MySqlEngine.Instance);
        var commands = arguments.Options.Where(option => option.Name == "execute").Select(option => option.Value).ToList();
        var text = commands.Count > 0 ? string.Join(' ', commands) : null;

        // On loopback, the real program may need the input.
        if (!address.IsLoopback)
            text ??= await ReadInputAsync(console, script);
        if (address.Name is null && UseRegex().Match(text ?? "") is { Success: true } use)
            address = address with { Name = use.Groups["name"].Value };
        var database = await DatabaseSelector.SelectAsync(context, address, program, words);
        if (arguments.Operands.Count > 1)
            throw new ProgramFailureException("only one database can be named");

        var options = arguments.Options.FindAll(option => !IgnoredSyntax.IsKnown(option.Name));
        var isInteractive = console.CanPrompt && (console.IsTerminal || console.IsPlainTerminal);
        var formatter = options.Aggregate(new MySqlTableFormatter { Silence = isInteractive ? 0 : 1 }, ApplyOption);
        text ??= await ReadInputAsync(console, script);
        if (text is null)
            await SqlCall.RunPromptAsync(context, database);
        await new MySqlScriptReader(script, formatter, arguments.Find("init-command") ?? "").ReadAsync();
        await new MySqlScriptReader(script, formatter, text!) { Delimiter = arguments.Find("delimiter") is [_, ..] given ? given : ";" }.ReadAsync();
        script.Complete(commits: false);
        return await new SqlCall(context, database, script).CreateAsync(unreachableExitCode: ExitCodes.Failed);
    }

    [GeneratedRegex(@"\A\s*use\s+`?(?<name>[^\s`;]+)", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex UseRegex();

    /// <summary>Returns null if standard input is a terminal.</summary>
    private static async Task<string?> ReadInputAsync(CliContext console, ClientScript script)
    {
        if (console.CanPrompt)
            return null;
        return console.HasPipedInput() ? await script.ReadFileAsync("-") : "";
    }

    private static MySqlTableFormatter ApplyOption(MySqlTableFormatter format, ClientOption option) =>
        (option.Name, option.Value?.ToLowerInvariant()) switch
        {
            ("execute" or "delimiter" or "init-command", _) => format,
            ("default-character-set", "utf8" or "utf8mb3" or "utf8mb4" or "auto") => format,
            ("batch", null) => format with { Silence = Math.Max(format.Silence, 1) },
            ("silent", null) => format with { Silence = format.Silence + 1 },
            ("raw", null) => format with { IsRaw = true },
            ("table", null) => format with { IsTable = true },
            ("vertical", null) => format with { IsVertical = true },
            ("skip-column-names" or "disable-column-names", null) or ("column-names", "0" or "false" or "off") => format with { HasNames = false },
            ("column-names", null or "1" or "true" or "on") => format with { HasNames = true },
            _ => throw ClientScript.Refuse($"the option {option.Title}", "If an option file sets it, add --no-defaults."),
        };
}
