using System.Runtime.InteropServices;

namespace Cavra.Actors.Packages;

/// <summary>
/// Marks a test that runs in a virtual machine with its own kernel (<c>tests/Packages/kernel</c>). The test is skipped, with a reason, if
/// the machine cannot be created.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class KernelFactAttribute : FactAttribute
{
    /// <summary>Checks for the tools that create the virtual machine.</summary>
    public KernelFactAttribute() =>
        Skip = ProgramsFactAttribute.GetSkipReason(
            "debootstrap",
            "mke2fs",
            RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "qemu-system-aarch64" : "qemu-system-x86_64"
        );
}
