using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Doctor;

/// <summary>Implements <c>cavra doctor</c>, which checks this machine and, if the user is logged in, the installation.</summary>
internal static class DoctorCommand
{
    internal static Command Create(CliContext context)
    {
        var command = new Command(
            "doctor",
            "Check this machine and the installation for problems\nEach problem comes with a command that fixes it. Exits with 1 if a check "
                + "fails, or if it reaches no server. Use -o wide to list every check.");
        var guide = new Option<bool>(OutageGuide.OptionName) { Description = "Print what to do while Cavra is down. It needs no server" };
        command.Add(guide);
        var output = new OutputOptions();
        output.AddToCommand(command);
        ConnectionOptions.AddToCommand(command, context);
        command.SetAction(async (parsed, cancellationToken) =>
        {
            if (parsed.GetValue(guide))
            {
                await OutageGuide.PrintAsync(context.Out);
                return ExitCodes.Ok;
            }

            var printer = output.CreatePrinter(context, parsed);
            var (target, notConnected) = FindServer(context, ConnectionOptions.Read(parsed));
            var isClient = notConnected?.Status != DiagnosticStatus.Skipped && target?.IsDevelopment != true;
            var machine = await MachineChecker.RunChecksAsync(context, isClient, cancellationToken);
            // On a packaged server or worker, these checks reach the server without a login.
            if (notConnected is not null && !machine.Exists(check => check.Name is LocalServerChecker.ReadinessCheck or WorkerReport.ConnectionCheck))
                notConnected = notConnected with { Status = DiagnosticStatus.Failed };
            var installation = target is null ? [notConnected!] : await InstallationChecker.RunChecksAsync(context, target, cancellationToken);
            return DoctorReportPrinter.Print(printer, machine, installation) ? ExitCodes.Ok : ExitCodes.Failed;
        });
        return command;
    }

    private static (ApiConnectionSettings? Target, DiagnosticCheck? NotConnected) FindServer(CliContext context, ConnectionArguments arguments)
    {
        var login = $"{context.CommandName} login";
        try
        {
            return (new ConnectionResolver(context, arguments, "admin").Resolve(), null);
        }
        catch (ApiUnreachableException)
        {
            return (null, new("login", DiagnosticStatus.Skipped, "not logged in, so the installation was not checked", $"{login} SERVER"));
        }
        catch (LoginRequiredException error)
        {
            return (null, new("login", DiagnosticStatus.Warning, error.Message,
                arguments.ContextName is { } name ? $"{login} --context {ShellQuoting.Quote(name)}"
                : arguments.Api is { } api ? $"{login} {ShellQuoting.Quote(api)}"
                : login));
        }
    }
}
