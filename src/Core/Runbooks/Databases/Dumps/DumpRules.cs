namespace Cavra.Actors.Runbooks.Databases.Dumps;

/// <summary>The program that dumps an engine's databases, and the options that only select or format what it reads.</summary>
public abstract class DumpRules
{
    /// <summary>The names under which the program is known.</summary>
    public abstract ImmutableArray<string> Programs { get; }

    /// <summary>
    /// Words such as <c>a,data-only</c> and <c>t,table=</c>, separated by spaces. A final <c>=</c> marks a value, and <c>?</c> an optional one.
    /// </summary>
    public abstract string OptionTable { get; }

    /// <summary>The option that names the output file.</summary>
    public abstract string FileOption { get; }

    /// <summary>Lists the databases that the command names.</summary>
    public abstract IEnumerable<string> ListDatabases(DumpCommand dump);

    /// <summary>Returns why the values of the options are refused, or null.</summary>
    public abstract string? FindProblem(DumpCommand dump);
}
