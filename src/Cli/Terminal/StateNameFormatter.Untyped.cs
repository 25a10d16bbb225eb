using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Terminal;

// Overloads for the commands that do not use the typed client yet.
internal static partial class StateNameFormatter
{
    internal static string FormatRunState(JsonElement run) => FormatRunState(new SessionView(run));

    internal static string FormatRunStateWithReason(JsonElement run) => FormatRunStateWithReason(new SessionView(run));

    internal static string FormatStepStateWithReason(JsonElement step) => FormatStepStateWithReason(new StepView(step));

    internal static string FormatReason(JsonElement element) => FormatReason(element.GetText("reason"));
}
