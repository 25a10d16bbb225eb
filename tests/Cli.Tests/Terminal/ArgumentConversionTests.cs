using System.CommandLine;
using System.Reflection;

namespace Cavra.Actors.Cli.Tests.Terminal;

/// <summary>
/// If the parser cannot convert a string to an option's or argument's type, every use of that command crashes with a stack trace.
/// </summary>
public sealed class ArgumentConversionTests
{
    private static readonly MethodInfo GetValueMethod =
        typeof(ParseResult).GetMethods().Single(m => m.Name == nameof(ParseResult.GetValue) && m.GetParameters()[0].ParameterType == typeof(string));

    [Fact]
    public void Parse_EveryOptionAndArgument_ConvertsWithoutThrowing()
    {
        var symbols = EnumerateCommands(CliApplication.CreateRootCommand(CliContext.ForCurrentProcess()))
            .SelectMany(
                c => c.Options.Where(o => o.ValueType != typeof(void)).Cast<Symbol>().Concat(c.Arguments),
                (c, s) => (Command: c.Name, Symbol: s))
            .ToList();

        symbols.Where(s => GetConversionError(s.Symbol) is not null).Select(s => $"{s.Command} {s.Symbol.Name}: {GetConversionError(s.Symbol)}").ShouldBeEmpty();

        symbols.Count.ShouldBeGreaterThan(100);
        GetConversionError(new Argument<Uri>("ADDRESS")).ShouldNotBeNull("the parser makes addresses now, and this test shows nothing");
    }

    /// <summary>
    /// Returns the message of the exception thrown when a value is converted for the symbol, or null if none is thrown. A normal parse
    /// error does not count.
    /// </summary>
    private static string? GetConversionError(Symbol symbol)
    {
        var root = new RootCommand();
        root.Options.Clear();
        if (symbol is Option option)
            root.Options.Add(option);
        else
            root.Arguments.Add((Argument)symbol);
        var parsed = root.Parse(symbol is Option ? [symbol.Name, "1"] : ["1"]);
        if (parsed.Errors.Count > 0)
            return null;
        try
        {
            GetValueMethod.MakeGenericMethod(symbol is Option o ? o.ValueType : ((Argument)symbol).ValueType).Invoke(parsed, [symbol.Name]);
            return null;
        }
        catch (TargetInvocationException error)
        {
            return error.InnerException!.Message;
        }
    }

    private static IEnumerable<Command> EnumerateCommands(Command command) => command.Subcommands.SelectMany(EnumerateCommands).Prepend(command);
}
