using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Analyzes <c>find -exec</c> and <c>xargs</c>, which only read if the commands that they start do.</summary>
internal sealed partial class CommandAnalyzer
{
    private void AddFindActions(IReadOnlyList<ShellWord> arguments, CommandOrigin origin) => AddStartedCommands(
        NestedCommandFinder.ParseFindExecCommands(arguments), origin,
        isReadOnlyItself: FindInvocation.Parse(arguments) is { } find && ReadOnlyCommandCatalog.AppearsReadOnly("find", find.Expression, out _));

    private void AddXargsCommand(XargsInvocation xargs, CommandOrigin origin)
    {
        // Rules treat the items as any arguments, unless they only replace a placeholder in a read.
        if (xargs.AppendsItems || xargs.ListCommands(itemStart: null).First() is not [{ Dynamic: false } program, ..] words
            || WrapperCommandSyntax.FindByProgram(NestedCommandFinder.GetProgramName(program.Text)) is not null
            || !ReadOnlyCommandCatalog.AppearsReadOnly(NestedCommandFinder.GetProgramName(program.Text), [.. words.Skip(1)], out _))
            words = [.. xargs.Command, new ShellWord("", Dynamic: true, Splits: true)];
        AddStartedCommands([words], origin, isReadOnlyItself: true);
    }

    /// <summary>Adds the commands that the program added last starts, and marks that program as read-only if they all are.</summary>
    private void AddStartedCommands(IEnumerable<IReadOnlyList<ShellWord>> started, CommandOrigin origin, bool isReadOnlyItself)
    {
        var commands = _isInVariant ? _variants : _commands;
        var index = commands.Count - 1;
        foreach (var words in started)
            AddCommand(words, origin);
        if (isReadOnlyItself && commands.Count > index + 1 && commands.Skip(index + 1)
            .All(command => command.AppearsReadOnly || (command.BecomeUser is not null && BecomeInvocation.IsSudoOrDoas(command.Program))))
            commands[index] = commands[index] with { AppearsReadOnly = true };
    }
}
