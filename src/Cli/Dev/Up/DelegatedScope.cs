namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// Starts a worker in its own systemd scope. Under cgroup v2, it could otherwise not limit its steps, because a control group that it shares
/// with a shell cannot give controllers to its children.
/// </summary>
internal static class DelegatedScope
{
    // systemd-run executes the command in place, so the process ID stays the same. Versions before 254 reject the first option, and
    // expand nothing. Without a service manager, the worker starts anyway and reports which profiles it cannot run.
    private const string Script = """
        for option in --expand-environment=no ''; do
          scope="systemd-run $0 --scope --quiet --collect --no-ask-password --description=cavra-worker --property=Delegate=yes $option"
          if $scope true 2>/dev/null; then exec $scope -- "$@"; fi
        done
        exec "$@"
        """;

    internal static ImmutableArray<string> WrapCommand(IEnumerable<string> argv)
    {
        if (!File.Exists("/sys/fs/cgroup/cgroup.controllers")) return [.. argv];
        return ["/bin/sh", "-c", Script, Environment.IsPrivilegedProcess ? "--system" : "--user", .. argv];
    }
}
