using Cavra.Actors.Runbooks.Databases.Engines.MySql;

namespace Cavra.Actors.Cli.Wrap.Sql.Connections;

/// <summary>
/// The connection options of a MySQL or MariaDB client. Arguments override option files, and those override the <c>MYSQL_*</c> variables.
/// Users, passwords and TLS settings are ignored, because the inventory has its own.
/// </summary>
internal static class MySqlConnectionOptions
{
    /// <summary>The <see cref="ClientSyntax"/> of the options that all of these clients share.</summary>
    internal const string Table = """
        h,host= P,port= S,socket= u,user= p,password? protocol= C,compress connect-timeout= max-allowed-packet= default-auth= plugin-dir=
        no-defaults defaults-file= defaults-extra-file= defaults-group-suffix= enable-cleartext-plugin get-server-public-key
        ssl skip-ssl disable-ssl ssl-mode= ssl-ca= ssl-capath= ssl-cert= ssl-key= ssl-cipher= tls-version= server-public-key-path=
        ssl-verify-server-cert skip-ssl-verify-server-cert disable-ssl-verify-server-cert

        """;

    /// <summary>Returns the arguments, preceded by the options that the client would read from its option files.</summary>
    /// <param name="groups">The program's own groups, such as <c>mysqldump</c> and <c>mariadb-dump</c>.</param>
    internal static ClientArguments AddOptionFiles(CliContext console, ClientArguments arguments, params string[] groups)
    {
        if (arguments.Has("login-path"))
            throw new CliFailureException("--login-path cannot select a database here, so nothing was sent. Use --host instead.");
        if (arguments.Has("no-defaults"))
            return arguments;

        var suffix = arguments.Find("defaults-group-suffix") ?? console.GetVariable("MYSQL_GROUP_SUFFIX");
        string[] plain = ["client", "client-server", "client-mariadb", .. groups];
        string[] all = [.. plain, .. plain.Select(group => group + suffix)];
        var options = ListFiles(console, arguments).SelectMany(file => OptionFileReader.Read(Path.Combine(console.CurrentDirectory, file), all));

        // A file's socket is usually the system's default, and the client ignores `loose-` options that it does not know.
        var used = options.Where(option => option.Name != "socket" && !option.Name.StartsWith("loose-", StringComparison.Ordinal));
        return arguments with { Options = [.. used, .. arguments.Options] };
    }

    /// <param name="arguments">The result of <see cref="AddOptionFiles"/>.</param>
    /// <param name="database">The database that the call names, or null.</param>
    internal static DatabaseAddress ToAddress(CliContext console, ClientArguments arguments, string? database)
    {
        var named = arguments.Find("host") ?? console.GetVariable("MYSQL_HOST");
        var host = string.IsNullOrEmpty(named) ? DatabaseAddress.LocalHost : named;
        var port = DatabaseAddress.ParsePort(arguments.Find("port") ?? console.GetVariable("MYSQL_TCP_PORT"), MySqlEngine.Instance);
        var name = string.IsNullOrEmpty(database) ? null : database;
        if (UsesNamedSocket(console, arguments, host))
            return new(MySqlEngine.Instance, host, Port: null, name);
        return new(MySqlEngine.Instance, host, port, name);
    }

    /// <summary>The client uses a socket only for <c>localhost</c>, and only unless the protocol is TCP.</summary>
    private static bool UsesNamedSocket(CliContext console, ClientArguments arguments, string host)
    {
        var requiresTcp = "tcp".Equals(arguments.Find("protocol"), StringComparison.OrdinalIgnoreCase);
        if (requiresTcp || host != DatabaseAddress.LocalHost)
            return false;
        return arguments.Has("socket") || console.GetVariable("MYSQL_UNIX_PORT") is not null;
    }

    private static IEnumerable<string> ListFiles(CliContext console, ClientArguments arguments)
    {
        var home = console.GetVariable("HOME") ?? "/";
        if (arguments.Find("defaults-file") is { } only)
            return [Require(only)];

        List<string> files = ["/etc/my.cnf", "/etc/mysql/my.cnf", "/usr/local/etc/my.cnf", "/opt/homebrew/etc/my.cnf"];
        if ((console.GetVariable("MARIADB_HOME") ?? console.GetVariable("MYSQL_HOME")) is { } server)
            files.Add(Path.Combine(server, "my.cnf"));
        if (arguments.Find("defaults-extra-file") is { } extra)
            files.Add(Require(extra));
        return [.. files, Path.Combine(home, ".my.cnf")];

        string Require(string path)
        {
            var file = path.StartsWith("~/", StringComparison.Ordinal) ? home + path[1..] : path;
            return File.Exists(Path.Combine(console.CurrentDirectory, file))
                ? file
                : throw new CliFailureException($"the option file {path} does not exist, so nothing was sent.");
        }
    }
}
