using System.Text.Json.Serialization;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Sessions;

/// <summary>
/// One piece of shell state that a step passes to later steps. A variable without a value, items, sealed value or problem is unset.
/// </summary>
/// <param name="Name">The variable's name. <c>PWD</c> is the working directory, and <c>(umask)</c> is the file mode mask.</param>
[GenerateSerializer, Alias("cavra.shell-variable"), Immutable]
public sealed record ShellVariable(string Name)
{
    /// <summary>The name of the working directory.</summary>
    public const string Directory = "PWD";

    /// <summary>The name of the file mode mask.</summary>
    public const string Umask = "(umask)";

    /// <summary>The directories that <c>pushd</c> has left, newest first.</summary>
    public const string Stack = "(stack)";

    /// <summary>The names of the functions that did not carry over.</summary>
    public const string Functions = "(functions)";

    /// <summary>The aliases and traps that a line has set. The worker names them, and does not report them.</summary>
    public const string Dropped = "(dropped)";

    /// <summary>The commands that have set variables in a way that policy cannot see.</summary>
    public const string Origins = "(origins)";

    /// <summary>Set if a line has ended its shell.</summary>
    public const string Exit = "(exit)";

    /// <summary>The exit code of the previous line.</summary>
    public const string Status = "(status)";

    /// <summary>In a plan, stands for all shell options. Each one is named after its command, as in <c>(set -o errexit)</c>.</summary>
    public const string Options = "(options)";

    /// <summary>In a plan, stands for variables whose names are known only at run time.</summary>
    public const string Any = "*";

    /// <summary>The variable's value. Not set for arrays and secrets.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Value { get; init; }

    /// <summary>The elements of a bash array.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Items { get; init; }

    /// <summary>A secret value, encrypted with a key that only the run's workers receive. Empty in a run's plan.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SealedValue { get; init; }

    /// <summary>Whether the variable is exported to the environment of child processes.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Exported { get; init; }

    /// <summary>The reason why the value is unavailable, if it is. A step that needs an unavailable value does not run.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }

    /// <summary>
    /// The encrypted form of an ordinary value or array. Stored events and plans have this field instead of the value or the elements.
    /// </summary>
    [Id(120), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? StoredValue { get; init; }

    /// <summary>In a <see cref="SharedTerminal"/>, the people who chose the value. Never stored or sent to a worker.</summary>
    [Id(121), JsonIgnore]
    public ImmutableArray<string> SetBy { get => field.IsDefault ? [] : field; init; }

    /// <summary>Whether a sourced file has set the variable at a prompt. Only the server sets this.</summary>
    [Id(550), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsSourced { get; init; }

    /// <summary>
    /// Whether the value comes from a private read or a sourced file. Policy sees it, but commands and their output do not show it.
    /// </summary>
    [Id(620), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPrivate { get; init; }

    /// <summary>Compares all fields, and arrays element by element.</summary>
    public bool Equals(ShellVariable? other) => other is not null
        && (Name, Value, SealedValue, Exported, Problem) == (other.Name, other.Value, other.SealedValue, other.Exported, other.Problem)
        && IsSourced == other.IsSourced && StoredValue == other.StoredValue && SetBy.AsSpan().SequenceEqual(other.SetBy.AsSpan())
        && IsPrivate == other.IsPrivate && Items.IsDefault == other.Items.IsDefault && Items.AsSpan().SequenceEqual(other.Items.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Name, Value, SealedValue);
}

/// <summary>The shell variables of the worker, or of one or more hosts on which they are equal.</summary>
[GenerateSerializer, Alias("cavra.shell-state"), Immutable]
public sealed record ShellState
{
    /// <summary>The maximum size of a step's state as JSON, for all of its hosts together. It must fit in a frame.</summary>
    public const int MaxBytes = 64 * 1024;

    /// <summary>The maximum size of one variable, in bytes.</summary>
    public const int MaxValueBytes = 16 * 1024;

    /// <summary>The maximum number of variables for one machine.</summary>
    public const int MaxVariables = 256;

    /// <summary>The ID under which a worker leases the key for sealed values. It is not a valid credential ID.</summary>
    public const string KeyId = "(shell-state)";

    /// <summary>The hosts that these variables belong to. Empty if they belong to the worker's own shell.</summary>
    [Id(0)] public ImmutableArray<string> Hosts { get => field.IsDefault ? [] : field; init; }

    /// <summary>The variables, ordered by name.</summary>
    [Id(1)] public ImmutableArray<ShellVariable> Variables { get => field.IsDefault ? [] : field; init; }

    /// <summary>Compares the hosts and variables element by element.</summary>
    public bool Equals(ShellState? other) =>
        other is not null && Hosts.AsSpan().SequenceEqual(other.Hosts.AsSpan()) && Variables.AsSpan().SequenceEqual(other.Variables.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Hosts.Length, Variables.LastOrDefault());
}

/// <summary>The shell state that a step receives from earlier steps, and the state that it saves for later ones.</summary>
[GenerateSerializer, Alias("cavra.planned-terminal"), Immutable]
public sealed record PlannedTerminal
{
    /// <summary>The names that the step saves for later steps and for its rollback.</summary>
    [Id(0)] public ImmutableArray<string> Saves { get; init; } = [];

    /// <summary>The numbers of the earlier steps that the state comes from, in order.</summary>
    [Id(1)] public ImmutableArray<int> Sources { get; init; } = [];

    /// <summary>The variables that the step receives, with predicted values. Policy uses them until the real values are known.</summary>
    [Id(2)] public ImmutableArray<ShellVariable> Expected { get; init; } = [];

    /// <summary>For a step on hosts, the names that it also receives from steps that ran on the worker.</summary>
    [Id(3)] public ImmutableArray<string> FromWorker { get; init; } = [];

    /// <summary>The step's own variables that its rollback receives, with predicted values.</summary>
    [Id(4)] public ImmutableArray<ShellVariable> ExpectedChanges { get; init; } = [];

    /// <summary>The state in which the step starts. Omitted until the earlier steps have run.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<ShellState> State { get; init; }

    /// <summary>The step's own variables that its rollback receives. Omitted until the step has run.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<ShellState> Changes { get; init; }

    /// <summary>Identifies the runs that share this state and the worker's <c>/work</c> folder. Omitted if the state stays within one run.</summary>
    [Id(115), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Scope { get; init; }

    /// <summary>The preferred worker, which has the files of the scope's earlier runs.</summary>
    [Id(116), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WorkerId? Worker { get; init; }

    /// <summary>The people who chose a value that the step takes from its notebook. They cannot approve the step.</summary>
    [Id(117), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<ValueSupplier> Suppliers { get; init; }

    /// <summary>Set for a line of <c>cavra shell</c>. Its script restores the expected variables, and it starts only if they are right.</summary>
    [Id(550), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PlannedLine? Line { get; init; }
}
