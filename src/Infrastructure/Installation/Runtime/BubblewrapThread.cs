using System.Runtime.InteropServices;

namespace Cavra.Actors.Installation.Runtime;

/// <summary>Prepares a thread to start bubblewrap. Linux keeps these settings for each thread, and passes them on to its children.</summary>
public static partial class BubblewrapThread
{
    private const int AmbientCapabilities = 47;
    private const int ClearAll = 4;
    private const string UserNamespaceRestriction = "/proc/sys/kernel/apparmor_restrict_unprivileged_userns";

    /// <summary>
    /// Stops programs from inheriting this thread's capabilities, such as the one for port 443. bubblewrap refuses to start with any.
    /// The thread itself keeps them.
    /// </summary>
    public static void ClearAmbientCapabilities()
    {
        if (OperatingSystem.IsLinux()) _ = ControlProcess(AmbientCapabilities, ClearAll, 0, 0, 0);
    }

    /// <summary>Selects the sandbox's AppArmor profile on kernels that deny user namespaces to other programs, such as Ubuntu's.</summary>
    internal static void SelectAppArmorProfile()
    {
        if (Environment.IsPrivilegedProcess || !File.Exists(UserNamespaceRestriction)) return;
        if (File.ReadAllText(UserNamespaceRestriction).StartsWith('0')) return;
        try
        {
            File.WriteAllText("/proc/thread-self/attr/apparmor/exec", "exec cavra_sandbox");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The distribution may have its own profile for bubblewrap. If it does not, bubblewrap reports the refusal.
        }
    }

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int ControlProcess(int option, nuint operation, nuint third, nuint fourth, nuint fifth);
}
