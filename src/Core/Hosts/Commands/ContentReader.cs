using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Programs;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads the text that flows through pipes and redirections. The result is null if only the host can tell.</summary>
internal static class ContentReader
{
    private static readonly SedProgram Sed = new();

    public static ContentSource? ReadOutput(HostStatement statement, OperationContext context)
    {
        if (statement.Call is null)
            return new("");
        var scope = context.CreateScope(statement);
        var call = scope.Resolve(statement.Call);
        if (call.HasUnknownArguments)
            return null;
        var texts = call.Arguments.Select(word => word.Text).ToList();
        try
        {
            return call.Program switch
            {
                ":" or "true" => new(""),
                "echo" when !call.Arguments.Any(word => word.Value.IsPattern) => ReadEcho(texts),
                "printf" => new("") { Filters = [["printf", .. texts]] },
                "cat" when texts.Count == 0 => scope.ReadInput(),
                "cat" when !texts.Exists(text => text.StartsWith('-')) => new("") { Files = [.. call.Arguments.Select(scope.ToPath)] },
                "sed" => Sed.ReadOutput(call, scope),
                _ => null,
            };
        }
        catch (UnsupportedShellException)
        {
            return null;
        }
    }

    public static ContentSource? ReadInput(HostStatement statement, OperationContext context) => statement switch
    {
        { InputText.Literal: { } text } => new(text),
        { InputText: not null } => null,
        { InputFile: { } file } => ReadFile(file, context.CreateScope()),
        { Producer: { OutputPaths: [] } producer } => ReadOutput(producer, context),
        _ => null,
    };

    private static ContentSource? ReadFile(HostWord file, OperationScope scope)
    {
        if (scope.FindPath(scope.Resolve(file)) is not { } path)
            return null;
        return new("") { Files = [path] };
    }

    private static ContentSource? ReadEcho(List<string> words)
    {
        var (printed, end) = words is ["-n", .. var rest] ? (rest, "") : (words, "\n");
        var text = string.Join(' ', printed);

        // Shells disagree about backslashes and about options other than -n.
        if (text is ['-', 'e' or 'E' or 'n', ..] || text.Contains('\\', StringComparison.Ordinal))
            return null;
        return new(text + end);
    }
}
