using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Runbooks.Targets.RecheckRules<Cavra.Actors.Databases.InventoryDatabase, Cavra.Actors.Databases.PlannedDatabase>;
using static Cavra.Actors.Runbooks.Targets.TargetFieldFactory<Cavra.Actors.Databases.InventoryDatabase>;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Defines every field of a database. Each entry corresponds to a property of <see cref="InventoryDatabase"/>.</summary>
public static class DatabaseFieldDefinitions
{
    private const int MaxNameLength = 128;
    private const int MaxRoleLength = 63;

    public static readonly TargetSchema<InventoryDatabase> Schema = new()
    {
        Noun = "database",
        CreateDefault = name => new() { Name = name, Environment = TargetEnvironment.Dev, Url = "" },
        ValidateName = KubeClusterValidator.ValidateName,
        Fields =
        [
            CreateEnvironment("database", "Environment that the database belongs to", (d, v) => d with { Environment = v }),
            CreateName("url", "The database's URL, such as postgresql://db-1/shop?sslmode=verify-full", 1024, d => d.Url, WithUrl) with
            {
                Recheck = Compare((planned, d) => DescribeDifference("URL", planned.Url, d.Url)),
                IsRequired = true,
                IsAudited = true,
                IsInSummary = true,
                Validate = d => [ValidateUrl(d)],
                Option = new("--url", "URL of the database, such as postgresql://db-1/shop?sslmode=verify-full or mysql://db-2/shop", "URL"),
            },
            CreateDerived("engine", d => d.Engine),
            CreateText(
                "certificate_authority", "The PEM certificates of the server's CA. With them, sslmode defaults to verify-full",
                KubeClusterValidator.MaxCertificateAuthorityLength, d => d.CertificateAuthority, (d, v) => d with { CertificateAuthority = v }) with
            {
                Recheck = Compare((planned, d) => planned.CertificateAuthority == d.CertificateAuthority ? null : "certificate authority changed"),
                IsInSummary = true,
                Validate = d => [KubeClusterValidator.ValidateCertificateAuthority(d.CertificateAuthority)],
                Option = new("--ca-file", "PEM file of the server's CA. With it, sslmode defaults to verify-full.", "FILE"),
            },
            CreateName(
                "jump_host", "The inventory host through which workers connect", 253,
                d => d.JumpHost, (d, v) => d with { JumpHost = v }) with
            {
                IsAudited = true,
                Recheck = MustMatch(planned => planned.Jump?.Name),
            },
            CreateName(
                "read_user", "The user for reads (default: the URL's user, or cavra_read)", MaxNameLength,
                d => d.ReadUser, (d, v) => d with { ReadUser = v }) with
            {
                IsAudited = true,
                Recheck = MustMatch(planned => planned.Reader.User, isUsed: planned => !planned.CanWrite),
            },
            CreateCredential(
                "read_credential", "The ID of the read user's credential: a password, or a Vault database role",
                d => d.ReadCredential, (d, v) => d with { ReadCredential = v }) with
            {
                Recheck = MustMatch(planned => planned.Reader.Credential, isUsed: planned => !planned.CanWrite),
                IsAudited = true,
                Validate = d => [d.ReadCredential is null ? "is required" : ValidateCredentialId(d.ReadCredential)],
            },
            CreateName(
                "write_user", "The user for changes (default: cavra_write)", MaxNameLength,
                d => d.WriteUser, (d, v) => d with { WriteUser = v }) with
            {
                IsAudited = true,
                Recheck = MustMatch(planned => planned.Writer?.User, isUsed: planned => planned.CanWrite),
            },
            CreateCredential(
                "write_credential", "The ID of the write user's credential. Without it, steps can only read",
                d => d.WriteCredential, (d, v) => d with { WriteCredential = v }) with
            {
                IsAudited = true,
                Recheck = MustMatch(planned => planned.Writer?.Credential, isUsed: planned => planned.CanWrite),
            },
            CreateName(
                "owner_role", "The PostgreSQL role that owns new tables and other objects (default: the write user)", MaxRoleLength,
                d => d.OwnerRole, (d, v) => d with { OwnerRole = v }) with
            {
                IsAudited = true,
                Recheck = MustMatch(planned => planned.OwnerRole, isUsed: planned => planned.CanWrite),
                Validate = d => [ValidateOwnerRole(d)],
            },
            CreateList(
                "groups", "The groups, roles and service accounts that can send their own SQL and see results (default: admin, operator)",
                100, 256, d => d.Groups, (d, v) => d with { Groups = v }) with
            {
                Recheck = Compare((planned, d) => planned.Groups.All(d.Groups.Contains) ? null : "groups no longer include all of the planned ones"),
                IsAudited = true,
                Option = new("--group", "Group, role or account:NAME that can send its own SQL and see results (repeatable; default: admin, operator)", "NAME"),
            },
            CreateSegment("database", (d, v) => d with { NetworkSegment = v }),
            CreateLabels(
                "Database labels that you can refer to in policy requirements",
                "Database label, such as tier=payments, that you can refer to in policy requirements (repeatable)",
                TargetLabels.MaxValueLength,
                (key, value) => key == "name" ? "this key is reserved for the database's name" : TargetLabels.ValidateLabel(key, value),
                (d, v) => d with { Labels = v }),
            CreateFlag(
                "auto_approve_reads", "Whether reads run without approval under the team preset",
                d => d.AutoApproveReads, (d, v) => d with { AutoApproveReads = v }) with
            {
                IsAudited = true,
                Recheck = Compare((planned, d) =>
                    planned is { CanWrite: false, AutoApproveReads: true } && !d.AutoApproveReads ? "reads now require approval" : null),
            },
            CreateFlag(
                "allow_previews", "Whether changes can be previewed and undone automatically. A preview takes locks and fires triggers before the change is approved. If queries need approval, only approvers see its rows until then",
                d => d.AllowPreviews, (d, v) => d with { AllowPreviews = v }) with
            {
                Recheck = Compare((planned, d) =>
                    planned is { CanWrite: true, AllowPreviews: true } && !d.AllowPreviews ? "previews are no longer allowed" : null),
                IsAudited = true,
            },
            CreateInteger(
                "max_result_rows", "The number of rows after which a result is cut off (default: 10000)", 1, 1_000_000,
                d => d.MaxResultRows, (d, v) => d with { MaxResultRows = v }) with
            {
                IsAudited = true,
                Recheck = Ignore("The step keeps the limit that it was planned with."),
            },
        ],
    };

    // A URL with a password is left for validation to reject.
    private static InventoryDatabase WithUrl(InventoryDatabase database, string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.UserInfo.Split(':') is [{ Length: > 0 } user]
            ? database with { Url = $"{uri.Scheme}://{url.Split('@', 2)[1]}", ReadUser = Uri.UnescapeDataString(user) }
            : database with { Url = url };

    private static string? ValidateOwnerRole(InventoryDatabase database) =>
        database.OwnerRole is null || SqlEngines.FindByUrl(database.Url) is { Statements.SupportsOwnerRole: true } ? null : "applies only to PostgreSQL";

    private static string? ValidateUrl(InventoryDatabase database)
    {
        var url = database.Url;
        if (url.Contains('@', StringComparison.Ordinal) || url.Contains("password=", StringComparison.OrdinalIgnoreCase))
            return "must not contain a password. Store it as the read or write credential";
        if (SqlEngines.FindByUrl(url) is not { } engine || url.Contains('{', StringComparison.Ordinal)
            || !Uri.TryCreate(url, UriKind.Absolute, out var uri) || uri is not { Host.Length: > 0, Segments.Length: 2 })
            return "must name a server and a database, such as postgresql://db-1:5432/shop or mysql://db-2/shop";
        return SqlUrlOptions.Parse(url, engine, out var problem) switch
        {
            null => problem,
            { RootCertificate: not (null or SqlUrlOptions.SystemTrustStore) } => "cannot name a CA file. Set certificate_authority (--ca-file)",
            { Tls: < TlsMode.Prefer } when database.CertificateAuthority is not null => "turns TLS off, although the database has a CA",
            _ => null,
        };
    }
}
