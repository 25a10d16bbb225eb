using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Kubernetes;

/// <summary>
/// The kubectl commands that are read-only only in a step with a cluster. They send write requests as a dry run, or read objects that a
/// manifest names, so they rely on the worker's proxy to force the dry run and to refuse Secrets.
/// </summary>
internal static class KubeProxyReadRules
{
    public static bool IsReadOnlyCall(string program, IReadOnlyList<ShellWord> arguments) =>
        program is "kubectl" or "oc" && ReadOnlyProgramTable.Current.IsReadOnlyCall("proxy/kubectl", arguments, hasInput: false, out _);
}
