using System.CommandLine;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run</c>, which starts, watches and manages runs.</summary>
internal static class RunCommands
{
    internal static Command Create(CliContext context) => new("run", "Start, watch and manage runs")
    {
        RunStart.Create(context),
        RunPreview.Create(context),
        RunList.Create(context),
        RunShow.Create(context),
        RunWatch.Create(context),
        RunOutput.Create(context),
        RunFiles.Create(context),
        RunWhy.Create(context),
        RunCompare.Create(context),
        RunComment.Create(context),
        RunAnswer.Create(context),
        RunControl.Pause(context),
        RunControl.Cancel(context),
        RunControl.Directive(context),
        RunControl.Rollback(context),
    };

    internal static Argument<long> Id() => new("ID") { Description = "Run ID" };

    internal static string Path(long id, string rest = "") => $"/api/v1/executions/{id}{rest}";
}
