using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Dumps;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary><c>pg_dump</c>, which itself fails on a table or a row that its user cannot read.</summary>
internal sealed class PostgresDumpProgram : DumpProgram
{
    internal override string PasswordVariable => "PGPASSWORD";

    internal override string Package => "postgresql-client";

    internal override IEnumerable<string> ListArguments(string path, DumpCommand dump, DumpConnection connection) =>
        dump.Options.Where(option => option.Name != "dbname").Select(option => option.ToArgument()).Append("--no-password");

    /// <summary>Unlike <c>--dbname</c>, <c>PGDATABASE</c> is never read as a connection string.</summary>
    internal override IEnumerable<KeyValuePair<string, string>> ListVariables(DumpConnection connection)
    {
        var options = connection.Options;
        yield return new("PGHOST", connection.Host);
        yield return new("PGPORT", connection.Port.ToString(CultureInfo.InvariantCulture));
        yield return new("PGDATABASE", connection.Database);
        yield return new("PGUSER", connection.User);
        yield return new("PGAPPNAME", options.ApplicationName);
        yield return new("PGCONNECT_TIMEOUT", options.ConnectTimeoutSeconds.ToString(CultureInfo.InvariantCulture));
        yield return new("PGGSSENCMODE", "disable");
        yield return new("PGSSLMODE", FormatTlsMode(options.Tls));
        if (connection.AuthorityFile is { } authorities)
            yield return new("PGSSLROOTCERT", authorities);
        if (options.RequiresChannelBinding is { } isRequired)
            yield return new("PGCHANNELBINDING", isRequired ? "require" : "disable");
        if (options.ServerOptions is { } settings)
            yield return new("PGOPTIONS", settings);
    }

    private static string FormatTlsMode(TlsMode mode) => mode switch
    {
        TlsMode.Disable => "disable",
        TlsMode.Allow => "allow",
        TlsMode.Prefer => "prefer",
        TlsMode.Require => "require",
        TlsMode.VerifyCa => "verify-ca",
        _ => "verify-full",
    };
}
