using Cavra.Actors.Cli;
using Cavra.Actors.Installation.Network;

LoopbackBypassProxy.InstallAsDefaultProxy();
return await CliApplication.RunAsync(args, CliContext.ForCurrentProcess());
