using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>Finds the scripts that a typed command runs or sources.</summary>
public sealed class NamedScriptFinder
{
    /// <summary>The doubt about a script whose present content can still be shown.</summary>
    public const string MayBeWritten = "an earlier command may change it";

    private const int MaxScripts = 10;
    private static readonly string[] Wrappers = ["nohup", "time", "exec", "nice", "ionice", "timeout", "env", "setsid", "stdbuf", "sudo", "doas"];
    private static readonly string[] HarmlessPrograms = ["cd", "chmod", "set", "export", "source", ".", "systemctl", "service", "sleep", "mkdir"];
    private static readonly string[] SystemDirectories = ["/bin", "/sbin", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/libexec", "/snap/bin"];

    private readonly List<(NamedScript Script, string? Account)> _found = [];
    private readonly List<HostCommandEffects> _earlier;
    private string? _directory;
    private bool _hasOtherHome;
    private bool _mayHaveWritten;

    private NamedScriptFinder(PlannedStep step, IEnumerable<PlannedStep> earlierChanges)
    {
        _earlier = [.. earlierChanges.Where(change => !IsHarmless(change)).Select(HostCommandAnalyzer.AnalyzeWithTrees)];
        _hasOtherHome = step.Become is not null;
        _directory = step.WorkingDirectory == "/work" ? "." : step.WorkingDirectory;
    }

    /// <summary>Returns each script, with the user who runs it or null for the login user.</summary>
    /// <param name="earlierChanges">The request's earlier changes on the same hosts.</param>
    public static List<(NamedScript Script, string? Account)> Find(PlannedStep step, IEnumerable<PlannedStep> earlierChanges)
    {
        if (step.Action is not StepAction.Run)
            return [];
        var finder = new NamedScriptFinder(step, earlierChanges);
        finder.ReadCommand(step.Command, step.Become);
        var scripts = finder._found.GroupBy(entry => entry.Script.Path).Select(uses => uses.MinBy(use => use.Script.Doubt is null)).ToList();
        return [.. scripts.Take(MaxScripts), .. scripts.Skip(MaxScripts).Select(entry => (AddLimit(entry.Script), entry.Account))];

        static NamedScript AddLimit(NamedScript script) => script with { Doubt = $"the command names more than {MaxScripts} scripts" };
    }

    private static bool IsHarmless(PlannedStep step) => step.Action is StepAction.Run
        && HostCommand.Read(step.Command, []) is { UnsupportedSyntax: null } parsed && parsed.Statements.All(IsHarmless);

    private static bool IsHarmless(HostStatement statement) => statement.OutputPaths.All(path => path.Literal == "/dev/null")
        && (statement.IsRead || statement.Call is null || HarmlessPrograms.Contains(statement.Call.Program));

    private static bool MayWrite(HostOperation operation, string path)
    {
        if (operation.Kind is HostOperationKind.Service or HostOperationKind.EnterDirectory or HostOperationKind.ChangeMode
            or HostOperationKind.ChangeOwner or HostOperationKind.MakeDirectory or HostOperationKind.MakeParents)
            return false;
        if (operation.IsExpandedOnHost || operation.Kind == HostOperationKind.Extract)
            return true;
        // Links can give the file other paths, so a common name is enough.
        var names = path.Split('/');
        return names.Contains(Path.GetFileName(operation.Target.TrimEnd('/')))
            || (operation.Source.Length > 0 && names.Contains(Path.GetFileName(operation.Source.TrimEnd('/'))))
            || (operation.Source.EndsWith('.') && path.Contains(operation.Target, StringComparison.Ordinal));
    }

    /// <summary>Returns the word that names the script of a call, or null.</summary>
    private static HostWord? SelectScript(ImmutableArray<HostWord> words, HostWord? input)
    {
        if (words is not [var program, .. var arguments])
            return null;
        var name = Path.GetFileName(program.Literal ?? "");
        if (Wrappers.Contains(name))
            return SelectScript(SkipWrapperArguments(arguments), input);
        if (program.Literal is "source" or ".")
            return arguments.FirstOrDefault();
        if (!InterpreterRegex.IsMatch(name))
            return IsOwnProgram(program) ? program : null;
        var options = arguments.TakeWhile(word => word.Literal is ['-', ..] or "pipefail").ToList();
        var inlineOptions = name.EndsWith("sh", StringComparison.Ordinal) ? "c" : "cemprE";
        var isInline = options.Exists(word => word.Literal is ['-', not '-', ..] and var flags && flags.AsSpan().ContainsAny(inlineOptions));
        return isInline ? null : arguments.ElementAtOrDefault(options.Count) ?? input;
    }

    private static ImmutableArray<HostWord> SkipWrapperArguments(ImmutableArray<HostWord> words)
    {
        while (words is [{ Literal: { } word }, .. var rest] && WrapperArgumentRegex.IsMatch(word))
            words = word is "-u" or "-iu" or "-g" or "-s" or "-C" or "-D" && rest is [_, _, ..] ? rest[1..] : rest;
        return words;
    }

    private static bool IsDirectoryOption(HostWord word) => word.Literal?.Split('=')[0] is "-i" or "-iu" or "-D" or "-C" or "--login" or "--chdir";

    private static bool IsOwnProgram(HostWord program)
    {
        if ((program.Literal ?? program.Pattern) is not { } path)
            return true;
        if (!path.Contains('/', StringComparison.Ordinal))
            return Path.GetExtension(path) is ".sh" or ".py" or ".pl" or ".rb";
        return !SystemDirectories.Any(directory => HostPaths.IsBelow(path, directory));
    }

    private void ReadCommand(StepCommand command, string? account)
    {
        var parsed = HostCommand.Read(command, []);
        foreach (var statement in parsed.Statements)
        {
            if (statement.Call is { InnerScript: { } inner } shell)
            {
                var outer = (_directory, _hasOtherHome);
                _hasOtherHome |= shell.Account is not null;
                ReadCommand(inner, shell.Account ?? account);
                (_directory, _hasOtherHome) = outer;
            }
            else if (statement.Call is { Program: "cd" or "pushd" or "popd" } call)
            {
                // A subshell or a branch can limit the effect of cd.
                _directory = BranchRegex.IsMatch(parsed.Text) || call.Arguments is not [var target] ? null : Locate(target);
            }
            else if (statement is { Call: { } other, IsRead: false })
            {
                AddScript(other, statement.InputFile, other.Account ?? account);
            }

            _mayHaveWritten |= !IsHarmless(statement);
        }
    }

    private void AddScript(ProgramCall call, HostWord? input, string? account)
    {
        if (SelectScript([call.Name, .. call.Arguments], input) is not { } word)
            return;
        var isSourced = call.Name.Literal is "source" or ".";
        var isOnPath = word == call.Name && word.Literal?.Contains('/', StringComparison.Ordinal) == false;
        var changesDirectory = Wrappers.Contains(call.Program) && call.Arguments.TakeWhile(other => other != word).Any(IsDirectoryOption);
        var isAmbiguous = isOnPath || (changesDirectory && word.Literal?.StartsWith('/') != true);
        if (isAmbiguous || Locate(word) is not { } path)
        {
            _found.Add((new(word.Literal ?? "a computed name") { Doubt = "Cavra cannot tell which file that is" }, account));
            return;
        }

        if (HostPaths.IsBelow(path, "/dev") || HostPaths.IsBelow(path, "/proc"))
            return;
        var mayBeWritten = _mayHaveWritten
            || _earlier.Exists(effects => effects.Problem is not null || effects.Operations.Any(operation => MayWrite(operation, path)));
        _found.Add((new(path) { IsSourced = isSourced, Doubt = mayBeWritten ? MayBeWritten : null }, account));
    }

    private string? Locate(HostWord word)
    {
        var path = word.Literal ?? (word.HasWildcard ? null : word.Pattern);
        if (path is null or "" or "-" || path.Any(char.IsControl))
            return null;
        if (word.Literal is null && path.StartsWith('~'))
            return _hasOtherHome && path.Split('/')[0] == "~" ? null : path;
        if (path.StartsWith('/'))
            return path;
        if (_directory is null)
            return null;
        return $"{_directory.TrimEnd('/')}/{(path.StartsWith("./", StringComparison.Ordinal) ? path[2..] : path)}";
    }

    private static BoundedRegex InterpreterRegex => field ??= new(@"^(?:(?:ba|da|z|k)?sh|python[0-9.]*|perl|ruby|node|php)$");

    private static BoundedRegex WrapperArgumentRegex => field ??= new(@"^(?:-|[0-9]|\w+=)");

    private static BoundedRegex BranchRegex => field ??= new(@"(?:^|[\s;&|])(?:\(|(?:if|case|for|while)\s)|\$\(\s*cd\s|\|\|\s*cd\s");
}
