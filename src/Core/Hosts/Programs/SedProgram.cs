using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads <c>sed</c>, as an editor of files and as a filter.</summary>
internal sealed class SedProgram() : FileProgram(Tables)
{
    private static readonly Dictionary<string, OptionTable> Tables = new(StringComparer.Ordinal)
    {
        ["sed"] = new("nErsuz =e ~i --expression= --in-place? --regexp-extended --follow-symlinks"),
    };

    /// <summary>Returns what sed prints without <c>-i</c>, or null if its input is unknown.</summary>
    public ContentSource? ReadOutput(ProgramCall call, OperationScope scope)
    {
        var arguments = ParseForOperations(call, scope);
        var input = ListFiles(arguments).Select(scope.ToPath).ToList() switch
        {
            [] => scope.ReadInput(),
            [var file] => new("") { Files = [file] },
            _ => null,
        };
        if (input is null || IsInPlace(arguments))
            return null;
        return input with { Filters = input.Filters.Add(BuildFilter(arguments)) };
    }

    protected override IEnumerable<HostOperation> ReadOperations(string program, ProgramArguments arguments, OperationScope scope)
    {
        if (!IsInPlace(arguments) || !OnlyEditsInput(ListExpressions(arguments)))
            throw new UnsupportedShellException("a sed program that can write other files or run commands");
        var suffix = arguments.FindValue("i", "--in-place")!.Text;
        if (suffix.AsSpan().ContainsAny("/*") || (suffix.Length > 0 && arguments.Has("--follow-symlinks")))
            throw new UnsupportedShellException("a sed backup in another directory");
        return ListFiles(arguments)
            .Select(file => CreateOperation(HostOperationKind.Edit, file, arguments, scope))
            .Select(edit => edit with { Name = suffix, Content = new("") { Files = [edit.Target], Filters = [BuildFilter(arguments)] } });
    }

    protected override ProbeCall? ReadMatches(string program, ProgramArguments arguments)
    {
        List<HostWord> expressions = [.. arguments.GetValues("e").Concat(arguments.GetValues("--expression")).DefaultIfEmpty(arguments.Operands[0])];
        if (!IsInPlace(arguments) || expressions.Exists(word => word.Literal is null) || !OnlyEditsInput(expressions))
            return null;
        return CreateListing("edit", "followed-entries", ListFiles(arguments), HostImpacts.Content);
    }

    private static bool IsInPlace(ProgramArguments arguments) => arguments.Has("i", "--in-place");

    private static List<HostWord> ListExpressions(ProgramArguments arguments) =>
        [.. arguments.GetValues("e", "--expression").DefaultIfEmpty(arguments.Operands[0])];

    private static ImmutableArray<HostWord> ListFiles(ProgramArguments arguments) =>
        arguments.Has("e", "--expression") ? arguments.Operands : arguments.Operands[1..];

    /// <summary>A sed program can also write other files and run commands.</summary>
    private static bool OnlyEditsInput(List<HostWord> expressions)
    {
        var text = string.Join('\n', expressions.Select(word => word.Text));
        return text.Length > 0 && SedProgramClassifier.ClassifyProgram(text) != CodeEffect.Mutating;
    }

    private static ImmutableArray<string> BuildFilter(ProgramArguments arguments)
    {
        var switches = "nErz".Intersect(arguments.Switches).Select(letter => $"-{letter}");
        var expressions = ListExpressions(arguments).SelectMany(expression => new[] { "-e", expression.Text });
        return ["sed", "--sandbox", .. switches, .. expressions];
    }
}
