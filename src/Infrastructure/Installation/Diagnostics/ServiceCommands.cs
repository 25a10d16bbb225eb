namespace Cavra.Actors.Installation.Diagnostics;

/// <summary>The commands with which an admin manages one server or worker. They depend on what runs it.</summary>
/// <param name="Platform"><see cref="Docker"/>, <see cref="Kubernetes"/>, or null for the Debian package.</param>
/// <param name="Unit">The systemd unit.</param>
/// <param name="Name">The name of the pod or container.</param>
public sealed record ServiceCommands(string? Platform, string Unit, string Name)
{
    public const string Docker = "docker";
    public const string Kubernetes = "kubernetes";

    public string Restart => Platform switch
    {
        Kubernetes => $"kubectl delete pod {Name}",
        Docker => "docker compose restart",
        _ => $"sudo systemctl restart {Unit}",
    };

    public string Upgrade => Platform switch
    {
        Kubernetes => "helm upgrade cavra cavra-*.tgz --reuse-values",
        Docker => "docker compose up --detach --build --timeout 600",
        _ => "sudo apt install ./cavra_*.deb  # on each machine with the older release",
    };

    /// <summary>Shows what is wrong with a worker. It must be run where the worker is.</summary>
    public string Diagnose => Platform is null ? "sudo cavra doctor  # on its machine" : SearchLog("fix");

    /// <summary>Returns the kind of container that this process runs in, or null.</summary>
    public static string? DetectPlatform()
    {
        if (Environment.GetEnvironmentVariable("SYSTEMD_EXEC_PID") == Environment.ProcessId.ToString(CultureInfo.InvariantCulture))
            return null;
        if (Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is not null)
            return Kubernetes;
        return File.Exists("/.dockerenv") || File.Exists("/run/.containerenv") ? Docker : null;
    }

    public static ServiceCommands ForThisServer() => new(DetectPlatform(), "cavra-host", Environment.MachineName);

    public string SearchLog(string word) => Platform switch
    {
        Kubernetes => $"kubectl logs {Name} | grep -i {word}",
        Docker => $"docker compose logs | grep -i {word}",
        _ => $"sudo journalctl -u {Unit} --grep {word}",
    };

    /// <param name="file">The package's file of settings.</param>
    public string Set(string setting, string file) => Platform switch
    {
        Kubernetes => $"helm upgrade cavra cavra-*.tgz --reuse-values --set {(Unit == "cavra-host" ? "" : "worker.")}settings.{setting}",
        Docker => $"docker compose up --detach  # after adding {setting} to the service's environment",
        _ => $"echo {setting} | sudo tee -a {file} && {Restart}",
    };
}
