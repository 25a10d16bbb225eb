namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>A host could not be made or removed.</summary>
/// <param name="code">Stable name of the reason.</param>
/// <param name="message">What is wrong and what helps, for people.</param>
internal sealed class MachineException(string code, string message) : Exception(message)
{
    internal string Code { get; } = code;
}
