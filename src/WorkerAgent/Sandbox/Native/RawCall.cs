using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>One native call made in a <see cref="ThreadIdentityScope"/>, with its arguments and result.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct RawCall
{
    /// <summary>The system call number, or <see cref="ThreadIdentityScope.SpawnProgram"/>.</summary>
    internal nint Number;
    internal nint A;
    internal nint B;
    internal nint C;
    internal nint D;
    internal nint E;
    internal nint F;

    /// <summary>The call's return value. For <c>posix_spawn</c>, it is 0 or -1.</summary>
    internal nint Result;

    /// <summary>The <c>errno</c> value, or 0 on success.</summary>
    internal int Error;

    /// <summary>1 if the following calls should run even when this one fails.</summary>
    internal int MayFail;
}
