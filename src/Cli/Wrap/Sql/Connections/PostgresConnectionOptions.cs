using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;

namespace Cavra.Actors.Cli.Wrap.Sql.Connections;

/// <summary>
/// The connection parameters of a libpq client. A connection string overrides the options, those override a service, and that overrides the
/// <c>PG*</c> variables. Users, passwords and TLS settings are ignored, because the inventory has its own.
/// </summary>
internal sealed partial class PostgresConnectionOptions
{
    /// <summary>The <see cref="ClientSyntax"/> of the options that all of PostgreSQL's clients share.</summary>
    internal const string Table = "h,host= p,port= d,dbname= U,username= w,no-password W,password ";

    private readonly Dictionary<string, string> _parameters = new(StringComparer.Ordinal);

    /// <summary>The first operand is the database unless an option names it, and the next one is the user.</summary>
    /// <exception cref="CliFailureException">The connection string or the service is invalid.</exception>
    internal PostgresConnectionOptions(CliContext console, ClientArguments arguments)
    {
        var operands = new Queue<string>(arguments.Operands);
        var database = arguments.Find("dbname") ?? TakeOperand();
        if (database is not null)
            AddDatabase(database);
        Add("host", arguments.Find("host"));
        Add("port", arguments.Find("port"));
        Add("user", arguments.Find("username") ?? TakeOperand());
        if ((Find("service") ?? console.GetVariable("PGSERVICE")) is { Length: > 0 } service)
            AddService(console, service);
        Add("dbname", console.GetVariable("PGDATABASE"));
        foreach (var name in (string[])["host", "hostaddr", "port", "user", "options"])
            Add(name, console.GetVariable("PG" + name.ToUpperInvariant()));

        string? TakeOperand() => operands.TryDequeue(out var operand) ? operand : null;
    }

    /// <summary>The server's settings for the session, as in <c>PGOPTIONS</c>, or null.</summary>
    internal string? ServerOptions => Find("options");

    internal string User => Find("user") ?? Environment.UserName;

    internal DatabaseAddress ToAddress()
    {
        var host = Find("hostaddr") ?? Find("host");
        if (host?.Contains(',', StringComparison.Ordinal) == true)
            throw new CliFailureException("a list of hosts does not select exactly one database, so nothing was sent.");
        var port = DatabaseAddress.ParsePort(Find("port"), PostgresEngine.Instance);
        return new(PostgresEngine.Instance, host is null or ['/' or '@', ..] ? DatabaseAddress.LocalHost : host, port, Find("dbname"))
        {
            DefaultName = User,
        };
    }

    private static CliFailureException CreateSyntaxError() => new("the connection string is invalid, so nothing was sent.");

    [GeneratedRegex(
        @"\Apostgres(ql)?://((?<user>[^:@/]*)(:[^@/]*)?@)?(\[(?<host>[^\]]*)\]|(?<host>[^:/?@]*))(:(?<port>[^/?@]*))?(/(?<dbname>[^?@]*))?(\?(?<query>.*))?\z",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex UrlRegex();

    [GeneratedRegex(
        @"\G\s*(?<name>\w+)\s*=\s*(?>'(?<value>(\\.|[^'\\])*)'|(?<value>(\\.|[^\s\\])*))\s*", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ParameterRegex();

    [GeneratedRegex(@"\\(?<character>.)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex EscapeRegex();

    private string? Find(string name) => _parameters.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

    /// <summary>The first value of a parameter stays.</summary>
    private void Add(string name, string? value)
    {
        if (value is not null)
            _parameters.TryAdd(name, value);
    }

    private void AddDatabase(string text)
    {
        if (text.StartsWith("postgresql://", StringComparison.Ordinal) || text.StartsWith("postgres://", StringComparison.Ordinal))
            AddUrl(text);
        else if (text.Contains('=', StringComparison.Ordinal))
            AddParameters(text);
        else if (text.Length > 0)
            Add("dbname", text);
    }

    private void AddUrl(string text)
    {
        if (UrlRegex().Match(text) is not { Success: true } url)
            throw CreateSyntaxError();
        foreach (var name in ((string[])["user", "host", "port", "dbname"]).Where(name => url.Groups[name].Length > 0))
            _parameters[name] = Uri.UnescapeDataString(url.Groups[name].Value);
        foreach (var pair in url.Groups["query"].Value.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (pair.Split('=') is not [var name, var value])
                throw CreateSyntaxError();
            _parameters[Uri.UnescapeDataString(name)] = Uri.UnescapeDataString(value);
        }
    }

    private void AddParameters(string text)
    {
        var matches = ParameterRegex().Matches(text);
        if (matches.Sum(match => match.Length) != text.Length)
            throw CreateSyntaxError();
        foreach (Match match in matches)
            _parameters[match.Groups["name"].Value] = EscapeRegex().Replace(match.Groups["value"].Value, "${character}");
    }

    private void AddService(CliContext console, string service)
    {
        string[] files =
        [
            console.GetVariable("PGSERVICEFILE") ?? Path.Combine(console.GetVariable("HOME") ?? "/", ".pg_service.conf"),
            Path.Combine(console.GetVariable("PGSYSCONFDIR") ?? "/etc/postgresql-common", "pg_service.conf"),
        ];
        var options = files.Select(file => OptionFileReader.Read(Path.Combine(console.CurrentDirectory, file), [service]))
            .FirstOrDefault(found => found.Count > 0) ?? throw new CliFailureException($"the service '{service}' is not defined, so nothing was sent.");
        foreach (var option in options)
            Add(option.Name, option.Value);
    }
}
