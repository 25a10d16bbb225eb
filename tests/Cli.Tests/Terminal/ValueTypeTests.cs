using System.CommandLine;
using System.Reflection;

namespace Cavra.Actors.Cli.Tests.Terminal;

/// <summary>
/// If the parser cannot convert a string to an option's or argument's type, every use of that command crashes with a stack trace.
/// </summary>
public sealed class ValueTypeTests
{
    private static readonly MethodInfo Value =
        typeof(ParseResult).GetMethods().Single(m => m.Name == nameof(ParseResult.GetValue) && m.GetParameters()[0].ParameterType == typeof(string));

    [Fact]
    public void EveryOptionAndArgument_CanBeMadeOfAText()
    {
        var symbols = Commands(CliApplication.CreateRootCommand(CliContext.ForCurrentProcess()))
            .SelectMany(
                c => c.Options.Where(o => o.ValueType != typeof(void)).Cast<Symbol>().Concat(c.Arguments),
                (c, s) => (Command: c.Name, Symbol: s))
            .ToList();

        symbols.Where(s => Fault(s.Symbol) is not null).Select(s => $"{s.Command} {s.Symbol.Name}: {Fault(s.Symbol)}").ShouldBeEmpty();

        symbols.Count.ShouldBeGreaterThan(100);
        Fault(new Argument<Uri>("ADDRESS")).ShouldNotBeNull("the parser makes addresses now, and this test shows nothing");
    }

    /// <summary>
    /// Returns the message of the exception thrown when a value is converted for the symbol, or null if none is thrown. A normal parse
    /// error does not count.
    /// </summary>
    private static string? Fault(Symbol symbol)
    {
        var alone = new RootCommand();
        alone.Options.Clear();
        if (symbol is Option option)
            alone.Options.Add(option);
        else
            alone.Arguments.Add((Argument)symbol);
        var parsed = alone.Parse(symbol is Option ? [symbol.Name, "1"] : ["1"]);
        if (parsed.Errors.Count > 0)
            return null;
        try
        {
            Value.MakeGenericMethod(symbol is Option o ? o.ValueType : ((Argument)symbol).ValueType).Invoke(parsed, [symbol.Name]);
            return null;
        }
        catch (TargetInvocationException error)
        {
            return error.InnerException!.Message;
        }
    }

    private static IEnumerable<Command> Commands(Command command) => command.Subcommands.SelectMany(Commands).Prepend(command);
}
