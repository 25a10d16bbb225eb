using Cavra.Actors.Cli;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Network;

// Windows defaults to a legacy code page, which would corrupt JSON output and the MCP bridge.
if (OperatingSystem.IsWindows()) WindowsConsole.UseUtf8();
if (!Console.IsOutputRedirected) Console.SetOut(new TerminalWriter(Console.Out));
if (!Console.IsErrorRedirected) Console.SetError(new TerminalWriter(Console.Error));
LoopbackBypassProxy.InstallAsDefaultProxy();
return await CliApplication.RunAsync(args, CliContext.ForCurrentProcess());
