using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Databases.Dumps;

/// <param name="Name">The long name without dashes.</param>
public sealed record DumpOption(string Name, string? Value)
{
    public string ToArgument() => Value is null ? $"--{Name}" : $"--{Name}={Value}";
}

/// <summary>A call of a program such as <c>pg_dump</c>. The worker rebuilds its arguments, so the program gets only what was checked.</summary>
public sealed record DumpCommand(string Program, ImmutableArray<DumpOption> Options, ImmutableArray<string> Operands)
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromHours(1);

    /// <summary>The file that receives the dump, or null for standard output.</summary>
    public string? File => Find(Rules.FileOption) is not "-" and var file ? file : null;

    private DumpRules Rules => FindRules(Program)!;

    /// <summary>Returns null if no engine has such a program.</summary>
    public static DumpRules? FindRules(string program) =>
        SqlEngines.All.Select(engine => engine.Dumps).FirstOrDefault(rules => rules?.Programs.Contains(program) == true);

    /// <summary>Returns whether a text starts with the name of such a program, as no SQL does.</summary>
    public static bool IsDump(string text) => FindRules(string.Concat(text.TrimStart().TakeWhile(c => !char.IsWhiteSpace(c)))) is not null;

    /// <summary>Returns null, and sets the problem, unless the text is one command with only supported options.</summary>
    public static DumpCommand? Parse(string text, out string? problem)
    {
        problem = "A dump is one command without pipes, redirections or variables, because no other program may get the database's password.";
        return PlainCommandParser.Parse(text) is { } words ? Parse(words, out problem) : null;
    }

    /// <summary>Returns null, and sets the problem, unless all options are supported.</summary>
    public static DumpCommand? Parse(IReadOnlyList<string> words, out string? problem)
    {
        problem = "A step with a database takes `sql`, or a `command` that starts with pg_dump or mysqldump.";
        if (words.Count == 0 || FindRules(words[0]) is not { } rules)
            return null;

        var reader = new DumpArgumentReader(words[0], rules.OptionTable, new(words.Skip(1)));
        var dump = reader.Read();
        problem = reader.Problem;
        return problem is null ? dump : null;
    }

    public bool Has(string name) => Options.Any(option => option.Name == name);

    /// <summary>Returns the option's last value, or null.</summary>
    public string? Find(string name) => Options.LastOrDefault(option => option.Name == name)?.Value;

    /// <summary>Returns the command that writes the same dump to standard output.</summary>
    public DumpCommand RemoveFile() => this with { Options = Options.RemoveAll(option => option.Name == Rules.FileOption) };

    public string ToText() => ShellQuoting.FormatCommand([Program, .. Options.Select(option => option.ToArgument()), .. Operands]);

    /// <summary>Returns why the command cannot dump this database, or null.</summary>
    /// <param name="isDownload">Whether its standard output goes to the requester.</param>
    public string? FindProblem(PlannedDatabase database, bool isDownload)
    {
        var engine = database.GetEngine();
        if (engine.Dumps != Rules)
            return $"{Program} cannot dump {database.Name}, which is {engine.Title}.";

        var own = database.GetServerName();
        if (Rules.ListDatabases(this).Any(name => name != own && name != database.Name))
            return $"{Program} can dump only {database.Name} itself, whose name on its server is {own}.";
        return FindOutputProblem(isDownload) ?? Rules.FindProblem(this);
    }

    private static bool IsInWorkFolder(string path)
    {
        var relative = path.StartsWith("/work/", StringComparison.Ordinal) ? path["/work/".Length..] : path;
        return relative is [not '/', ..] && !relative.Split('/').Contains("..");
    }

    private string? FindOutputProblem(bool isDownload)
    {
        var option = $"--{Rules.FileOption}";
        if (isDownload)
            return Has(Rules.FileOption) ? $"A dump that is downloaded cannot have {option}." : null;
        if (File is null)
            return $"A dump does not belong in a run's output. Add {option}=NAME, and upload or keep that file. To download it, use `cavra do`.";

        var paths = Options.Where(each => each.Name == Rules.FileOption).Select(each => each.Value!);
        return paths.All(IsInWorkFolder) ? null : $"{option} must name a file in the run's working directory, /work.";
    }
}
