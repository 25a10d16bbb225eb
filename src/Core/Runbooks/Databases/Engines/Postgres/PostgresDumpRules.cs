using Cavra.Actors.Runbooks.Databases.Dumps;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

internal sealed class PostgresDumpRules : DumpRules
{
    public override ImmutableArray<string> Programs { get; } = ["pg_dump"];

    public override string OptionTable { get; } = """
        d,dbname= f,file= F,format= j,jobs= v,verbose Z,compress= lock-wait-timeout= no-sync a,data-only b,blobs large-objects B,no-blobs
        no-large-objects c,clean C,create e,extension= exclude-extension= E,encoding= n,schema= N,exclude-schema= O,no-owner s,schema-only
        S,superuser= t,table= T,exclude-table= x,no-privileges no-acl attribute-inserts column-inserts disable-dollar-quoting disable-triggers
        enable-row-security exclude-table-data= table-and-children= exclude-table-and-children= exclude-table-data-and-children=
        extra-float-digits= if-exists inserts load-via-partition-root no-comments no-data no-policies no-publications no-schema
        no-security-labels no-statistics no-subscriptions no-table-access-method no-tablespaces no-toast-compression no-unlogged-table-data
        on-conflict-do-nothing quote-all-identifiers restrict-key= rows-per-insert= section= sequence-data serializable-deferrable statistics
        statistics-only strict-names use-set-session-authorization
        """.ReplaceLineEndings(" ");

    public override string FileOption => "file";

    public override IEnumerable<string> ListDatabases(DumpCommand dump) =>
        dump.Options.Where(option => option.Name == "dbname").Select(option => option.Value!).Concat(dump.Operands);

    public override string? FindProblem(DumpCommand dump)
    {
        var format = dump.Find("format")?.ToLowerInvariant() ?? "plain";
        if (format is "d" or "directory")
            return dump.File is null ? "A directory cannot be downloaded. Use --format=custom or --format=tar." : null;
        if (format is not ("p" or "plain" or "c" or "custom" or "t" or "tar"))
            return "--format must be plain, custom, tar or directory.";
        return dump.Find("jobs") is null or "1" ? null : "--jobs needs --format=directory.";
    }
}
