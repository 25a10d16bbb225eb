namespace Cavra.Actors.Bench.Features.Lab;

/// <summary>What a feature needs besides the installation.</summary>
internal enum LabTarget
{
    /// <summary>The SSH host <c>web-1</c>.</summary>
    Host,

    /// <summary>The database <c>postgres</c>.</summary>
    Postgres,

    /// <summary>The database <c>mariadb</c>.</summary>
    MariaDb,

    /// <summary>MinIO as the cloud <c>aws-prod</c>.</summary>
    Cloud,

    /// <summary>The cluster <c>kube</c>.</summary>
    Kubernetes,

    /// <summary>As many completed runs as the size says.</summary>
    History,

    None,
}
