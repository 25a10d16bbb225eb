namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>Thrown when a demo host cannot be created or removed.</summary>
/// <param name="code">A stable error code.</param>
/// <param name="message">A user-facing description of the problem and how to fix it.</param>
internal sealed class DemoHostException(string code, string message) : Exception(message)
{
    internal string Code { get; } = code;
}
