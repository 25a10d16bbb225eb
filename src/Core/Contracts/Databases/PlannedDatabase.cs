using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Databases;

/// <summary>A database, captured when the plan was created so that the step connects to exactly the database that was approved.</summary>
[GenerateSerializer, Alias("cavra.planned-database"), Immutable]
public sealed record PlannedDatabase : IPlannedTarget
{
    public const string ConnectorName = "database";

    /// <summary>The text of the step that checks both users' connections and privileges. It reads no rows.</summary>
    public const string CheckCommand = @"\conninfo";

    /// <summary>The database's name in the inventory.</summary>
    [Id(0)]
    public required string Name { get; init; }

    /// <summary>The database's URL with its connection options.</summary>
    [Id(1)]
    public required string Url { get; init; }

    /// <summary>The PEM certificates of the CAs that can sign the server's certificate. Null means the worker's trusted CAs.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CertificateAuthority { get; init; }

    /// <summary>The host through which the worker connects, or null.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedHost? Jump { get; init; }

    /// <summary>The login for reads.</summary>
    [Id(4)]
    public required DatabaseLogin Reader { get; init; }

    /// <summary>The login for changes, or null.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DatabaseLogin? Writer { get; init; }

    /// <summary>Whether the step uses the login for changes. Otherwise its statements run in read-only transactions.</summary>
    [Id(6)]
    public bool CanWrite { get; init; }

    /// <summary>The groups that can see the results.</summary>
    [Id(7)]
    public required ImmutableArray<string> Groups { get; init; }

    /// <summary>The database's labels.</summary>
    [Id(8)]
    public required ImmutableSortedDictionary<string, string> Labels { get; init; }

    /// <summary>Whether reads need no approval under a policy that approves other reads automatically.</summary>
    [Id(9)]
    public bool AutoApproveReads { get; init; }

    /// <summary>Whether the step can preview and roll back row changes automatically.</summary>
    [Id(10)]
    public bool AllowPreviews { get; init; }

    /// <summary>The number of rows after which a statement's result is cut off.</summary>
    [Id(11)]
    public required int MaxResultRows { get; init; }

    /// <summary>The number of rows that the step can change at most. Null means no limit.</summary>
    [Id(12), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? MaxRows { get; init; }

    /// <summary>The people who chose notebook values in the step's SQL, and who therefore cannot approve it.</summary>
    [Id(13), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<ValueSupplier> Suppliers { get; init; }

    /// <summary>Whether the limit also counts the rows that cascades and triggers change. Default: false.</summary>
    [Id(600), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CountsAllRows { get; init; }

    /// <summary>Whether the step can run without its automatic rollback if the rows cannot be saved. Default: false.</summary>
    [Id(740), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUndoOptional { get; init; }

    /// <summary>The network segment that the inventory names for the database, or null.</summary>
    [Id(790), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NetworkSegment { get; init; }

    /// <summary>The secret values that the step's SQL refers to, or null.</summary>
    [Id(860), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SqlSecrets? Secrets { get; init; }

    /// <summary>Whether planning has read a backslash before a quote as an escape, so the server's SQL mode must agree. Default: false.</summary>
    [Id(900), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasRewrittenQuotes { get; init; }

    /// <summary>The PostgreSQL role as which statements create objects, or null for the write user.</summary>
    [Id(901), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? OwnerRole { get; init; }

    /// <summary>Whether the step runs a procedure or block that may commit part of its work. Default: false.</summary>
    [Id(902), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CanCommitBatches { get; init; }

    /// <summary>Whether the result must have everything that the engine's own client prints. Default: false.</summary>
    [Id(1160), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsWrapped { get; init; }

    /// <summary>Whether the step's command is a program such as <c>pg_dump</c>, instead of SQL. Default: false.</summary>
    [Id(1140), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDump { get; init; }

    [JsonIgnore] public string Kind => TargetKindNames.Database;

    public StepTarget ToStepTarget() => new(Kind, Name, Labels, () => this);

    public IEnumerable<StepTarget> ListEntries() => [ToStepTarget()];
}

/// <summary>A database user.</summary>
/// <param name="User">The user's name, unless Vault creates a user for the credential.</param>
/// <param name="Credential">The ID of the credential that contains the password.</param>
[GenerateSerializer, Alias("cavra.database-login"), Immutable]
public sealed record DatabaseLogin(string User, string Credential);
