using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Finds the commands that save the answer to a request. The file can be restored, but the request may have changed its server.</summary>
public static class DownloadFinder
{
    public static bool HasDownload(StepCommand command)
    {
        var statements = HostCommand.Read(command, []).Statements;
        return statements.Any(statement => IsDownload(statement) || (statement.Call?.InnerScript is { } inner && HasDownload(inner)));
    }

    private static bool IsDownload(HostStatement statement)
    {
        var writesOutput = statement.Syntax.Outputs.Zip(statement.OutputPaths)
            .Any(output => output.First.IsStandardOutput && output.Second.Literal != "/dev/null");
        if (statement.Call is { Program: "curl" or "wget" } call)
            return writesOutput || new DownloadProgram().IsUndoExpected(call);
        return (writesOutput || !statement.IsRead) && ReadsAnswer(statement.Call);
    }

    private static bool ReadsAnswer(ProgramCall? call) =>
        call?.Producer is { } producer && (producer.Program is "curl" or "wget" || ReadsAnswer(producer));
}
