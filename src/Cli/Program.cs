using Cavra.Actors.Cli;
using Cavra.Actors.Installation.Network;

LoopbackBypass.Use();
return await CommandLine.RunAsync(args, CliContext.OfThisProcess());
